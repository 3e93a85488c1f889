namespace: holdfast
name: backup
# ops/ansible/build sets the version.
version: 0.0.0
readme: README.md
authors: [Holdfast]
description: Set up Holdfast's servers, apply its configuration, and install, enrol and upgrade its agents.
tags: [backup, linux]
build_ignore: ['*__pycache__']
