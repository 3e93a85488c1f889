@param io.holdfast.node.console.Visit visit
@template.kit.page(visit = visit, title = "Console", content = @` `)
