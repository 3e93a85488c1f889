@param io.holdfast.node.console.ConsoleRequest visit
@template.kit.page(visit = visit, title = "Console", content = @` `)
