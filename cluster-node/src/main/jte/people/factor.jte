@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.people.*
@param Visit visit
@param SignInForms.Scan model
@template.kit.page(visit = visit, title = "Second factor", content = @`
@template.people.scan(visit, model)
`)
