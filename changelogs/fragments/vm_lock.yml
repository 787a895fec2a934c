---
minor_changes:
  - All modules wait up to 15 minutes for a VM that another run is changing. The option ``timeout`` no longer affects this.
