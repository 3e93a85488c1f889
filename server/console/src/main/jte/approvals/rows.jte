@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.node.console.approvals.*
@param ConsoleRequest visit
@param java.util.List<io.holdfast.node.api.ApprovalApi.Request> requests
<table>
  <thead><tr><th>Request</th><th class="p2">Requested</th><th>State</th></tr></thead>
  <tbody>
    @for(var request : requests)
      <tr>
        <td><a href="/approvals/${request.id().toString()}">${request.by()}: ${PageText.of(request.what())}</a><br><small class="soft">${request.outcome().isEmpty() ? request.reason() : request.outcome()}</small></td>
        <td class="p2">@template.kit.time(visit, request.asked())</td>
        <td>@template.kit.badge(ApprovalRequestPage.badgeTone(request), ApprovalRequestPage.stateLabel(request))</td>
      </tr>
    @endfor
  </tbody>
</table>
