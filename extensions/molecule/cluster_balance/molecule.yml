---
# Separates two VMs that a rule keeps apart.
{}
