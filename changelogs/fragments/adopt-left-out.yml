---
bugfixes:
  - adopt - the note about a VM that is left out, such as a restored copy, says how to add it to the inventory.
