---
# The step of a host that has nothing to do. An empty loop would be shown as skipped.
[]
