@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.portal.*
@import io.holdfast.node.console.people.*
@param Stay stay
@param SignInForms.Scan model
@template.page(stay = stay, title = "Second factor", at = "", content = @`@template.people.scan(stay, model)`)
