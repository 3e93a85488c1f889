@param io.holdfast.node.console.ConsoleRequest visit
@param io.holdfast.node.console.dr.PageHeadline head
@param String command
@param java.util.List<io.holdfast.node.api.StatusView.Need> needs
<div class="head" id="head" data-live>
  <div><h1>${head.title()}</h1><p>${head.text()}</p></div>
  <div class="row">@template.kit.cli(command)</div>
</div>
@template.dr.needs(visit, needs)
