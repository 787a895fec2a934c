---
# Starts the web console on a host, with a certificate from a new authority.
{}
