dependencies: [holdfast.backup.common]
