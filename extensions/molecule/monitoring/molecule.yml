---
# Starts the sampler and the event service on a host.
{}
