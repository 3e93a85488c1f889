@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.SignInForms
@param ConsoleRequest visit
@param SignInForms.Scan model
@template.kit.page(visit = visit, title = "Second factor", content = @`
@template.accounts.scan(visit, model)
`)
