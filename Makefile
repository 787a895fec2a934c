# Run `make` to list the targets.
SHELL := /bin/sh
PYTHON ?= python3
VENV := .venv/bin
RELEASES ?= 13 12

.DEFAULT_GOAL := help
.PHONY: help demo test test-all lint sanity unit integration faults molecule onboarding networks ha bench soak test-vm-hosts lab-up lab-down docs build clean venv venv-demo

help: ## list all targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1#\2/p' $(MAKEFILE_LIST) | awk -F'#' '{printf "  make %-12s %s\n", $$1, $$2}'

demo: venv-demo ## create a three-host datacenter on this machine (root)
	@$(VENV)/python -m tools.demo

test: venv ## run the quick tier, as CI does, and stop the lab at the end (root)
	@$(VENV)/python -m tools.run_tests --quick

test-all: venv ## run all tests on both releases, also those on VM hosts, and stop the lab at the end (root)
	@for release in $(RELEASES); do KVMOPS_LAB_RELEASE=$$release $(VENV)/python -m tools.run_tests || exit; done

lint: venv ## check format, style, types, and documentation
	@$(VENV)/python -m tools.run_tests lint

sanity: venv ## run ansible-test sanity
	@$(VENV)/python -m tools.run_tests sanity

unit: venv ## run unit tests, without libvirt or root
	@$(VENV)/python -m tools.run_tests unit

integration: venv ## test modules, roles, and playbooks in the lab, and keep it running (root)
	@$(VENV)/python -m tools.run_tests lab-up integration

faults: venv ## test killed processes, power failures, and full disks in the lab, and keep it running (root)
	@$(VENV)/python -m tools.run_tests lab-up faults

molecule: venv ## test the roles with Molecule; starts and stops the lab (root)
	@$(VENV)/python -m tools.run_tests molecule

onboarding: venv ## test the installation of bare hosts; replaces and stops the lab (root)
	@$(VENV)/python -m tools.run_tests onboarding

networks: venv ## test the interfaces of hosts and their rollback, in a lab of its own (root)
	@$(VENV)/python -m tools.run_tests networks

ha: venv ## test high availability with failures of VMs, hosts, and networks, in a lab of its own (root)
	@$(VENV)/python -m tools.run_tests ha

bench: venv ## run benchmarks, and compare with other tools (root)
	@$(VENV)/python -m tools.run_tests lab-up benchmarks

soak: venv ## run the random tests with many more cases (root)
	@$(VENV)/python -m tools.run_tests lab-up soak

test-vm-hosts: venv ## test LVM, NFS, iSCSI, VLANs, bonds, and kernel settings on the VM hosts of a new lab, and keep it running (root)
	@$(VENV)/python -m tools.run_tests vm-hosts

lab-up: ## start the lab (root)
	@tests/lab/lab up

lab-down: ## stop the lab, including the second lab of the tests (root)
	@tests/lab/lab down
	@KVMOPS_LAB_NAME=kvmops1 tests/lab/lab down

docs: venv ## check the manual, and build it with the reference as a site in build/docs
	@$(VENV)/python -m tools.docs_check
	@$(VENV)/python -m tools.site

build: venv ## build the collection archive in build/
	@$(VENV)/ansible-galaxy collection build --force --output-path build

clean: ## delete generated files, except .venv
	@rm -rf .cache .ansible .mypy_cache .pytest_cache .ruff_cache build tests/output

venv:
	@$(PYTHON) -m tools.bootstrap test
	@$(PYTHON) -m tools.link >/dev/null

venv-demo:
	@$(PYTHON) -m tools.bootstrap demo
	@$(PYTHON) -m tools.link >/dev/null
