@param io.holdfast.node.api.StandingView.Side side
@param String path
@for(var node : side.nodes())
  !{var address = io.holdfast.web.model.SiteStatusSummary.consoleUrl(node.address(), path);}
  <p class="space"><a href="${address}">${address}</a> <span class="soft">${node.id()}</span></p>
@endfor
