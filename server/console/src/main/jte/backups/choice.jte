@param io.holdfast.node.console.backups.ListFilters query
@param String name
@param String value
@param String label
<a href="${query.linkWith(name, value)}" aria-current="${query.text(name).equals(value) ? "true" : null}">${label}</a>
