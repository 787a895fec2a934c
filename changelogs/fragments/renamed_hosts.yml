---
bugfixes:
  - High availability - after a host is renamed in the inventory, options, results, and messages have its new name. Its node keeps the old one.
