apiVersion: v2
name: holdfast
description: One node of Holdfast, a backup cluster that survives the loss of its site
type: application
# ops/package writes the program's version in place of both.
version: 0.0.0
appVersion: "0.0"
