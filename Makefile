# Run `make` to list the targets.
SHELL := /bin/sh
PYTHON ?= python3
VENV := .venv/bin

.DEFAULT_GOAL := help
.PHONY: help demo test test-all test-next-ansible lint unit bench soak lab-up lab-down docs build clean venv venv-demo

help: ## list all targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/\1#\2/p' $(MAKEFILE_LIST) | awk -F'#' '{printf "  make %-12s %s\n", $$1, $$2}'

demo: venv-demo ## create a three-host datacenter on this machine (root)
	@$(VENV)/python -m tools.demo

test: venv ## run the quick tier, as CI does (root)
	@$(VENV)/python -m tools.run_tests --tier test

test-all: venv ## run all parts that have not passed with these files, or those in PARTS (root)
	@$(VENV)/python -m tools.run_tests --tier test-all --resume $(PARTS)

test-next-ansible: venv ## run the unit tests and the quick lab tests with the newest pre-release of ansible-core (root)
	@rm .venv/.test.stamp  # so that the next target installs the pinned version again
	@$(VENV)/python -m pip install --quiet --upgrade --pre ansible-core
	@$(VENV)/python -m tools.run_tests unit quick

lint: venv ## check format, style, types, and documentation
	@$(VENV)/python -m tools.run_tests lint

unit: venv ## run unit tests, without libvirtd or root
	@$(VENV)/python -m tools.run_tests unit

bench: venv ## run benchmarks, and compare with other tools (root)
	@$(VENV)/python -m tools.run_tests benchmarks

soak: venv ## run the random tests with many more cases (root)
	@$(VENV)/python -m tools.run_tests --tier soak --resume $(PARTS)

lab-up: ## start the lab (root)
	@tests/lab/lab up

lab-down: ## stop the lab (root)
	@tests/lab/lab down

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
