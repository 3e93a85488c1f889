@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@import io.holdfast.web.page.SignInForms
@param PortalRequest stay
@param SignInForms.Scan model
@template.page(stay = stay, title = "Second factor", at = "", content = @`@template.accounts.scan(stay, model)`)
