---
name: Run a make target

on:
  workflow_call:
    inputs:
      name:
        description: Name of the artifact with the logs
        type: string
        required: true
      command:
        description: Shell command
        type: string
        required: true

jobs:
  run:
    name: ${{ inputs.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # Only a Debian machine gives the lab Debian hosts. They need all privileges, and disks outside of overlayfs.
    container:
      image: python:3.13-bookworm
      options: --privileged --init --volume /var/lib --volume /var/cache
    steps:
      # The tests of releases run the code of earlier commits.
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false

      - name: Run the tests
        env:
          COMMAND: ${{ inputs.command }}
        run: |
          git config --global --add safe.directory "$PWD"
          sh -ec "$COMMAND"

      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: logs-${{ inputs.name }}
          path: .cache/logs
          include-hidden-files: true
