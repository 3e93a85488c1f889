@import io.holdfast.standard.Permission
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageLinks
@param io.holdfast.node.console.ConsoleRequest visit
!{var sites = visit.sites();}
@if(sites.phase() == SiteStatusSummary.Phase.PASSIVE_SILENT && visit.rights().may(Permission.MOVE))
  <p class="note space">The machines at ${SiteStatusSummary.name(sites.passive())} are gone for good? <a href="/cluster#nodes">Replace them.</a>
    @if(!sites.view().abandoned())Nothing is deleted here meanwhile, unless you <a href="${PageLinks.to("/do/site/abandon", "0", sites.passive().site(), "back", "/dr")}">declare that site lost …</a>@endif</p>
@endif
