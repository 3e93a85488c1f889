@import io.holdfast.node.console.dr.WayHome
@import io.holdfast.web.page.PageFormat
@param WayHome way
<%-- Leads back to the way home from another page. --%>
@if(way.isOpen())
  <div class="notice ${way.away().isEmpty() || way.sites().isDrActive() ? "" : "warn"}">@template.kit.i("dr")<div><b>${way.sites().isDrActive() ? "DR is the active site." : "Not home yet: " + PageFormat.count(way.away().size(), "plan") + "."}</b> Next: <a href="/dr">${way.nextStep()}</a></div></div>
@endif
