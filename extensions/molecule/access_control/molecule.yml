---
# Turns on the polkit driver of a host, with one user.
{}
