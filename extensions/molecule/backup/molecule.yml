---
# Installs a timer on a host, and lets its service back up a VM.
{}
