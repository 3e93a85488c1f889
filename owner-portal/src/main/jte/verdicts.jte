@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param java.util.List<OwnerApi.Verdict> verdicts
<table>
  <thead><tr><th>Tested</th><th class="p2">System</th><th class="p2">Restored</th><th>Verdict</th><th>By</th></tr></thead>
  <tbody>
    @for(var verdict : verdicts)
      !{var test = verdict.judgement().test();}
      <tr><td>${stay.formatTime(test.began())}</td><td class="p2">${test.clientName()}</td><td class="p2">${CertificationLabel.testSummary(test)}</td>
        <td>${CertificationLabel.verdictText(verdict)}@if(!verdict.judgement().comment().isEmpty())<div class="soft path">“${verdict.judgement().comment()}”</div>@endif</td><td>${verdict.by()}</td></tr>
    @endfor
  </tbody>
</table>
