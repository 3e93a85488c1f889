@import io.holdfast.portal.MyDataPage
@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param java.util.List<MyDataPage.Card> model
@template.page(stay = stay, title = "Restore tests", at = "tests", content = @`
  <div class="head"><div><h1>Restore tests</h1><p>Test that your backups can be restored. You decide whether the result is good enough.</p></div></div>
  @if(model.isEmpty())
    <p>No systems are assigned to you yet.</p>
  @else
    <div class="card"><ul class="verdicts">
      @for(var card : model)
        !{var system = card.system(); var standing = stay.certification(system); var verdict = system.verdict(); var at = "/systems/" + system.id();}
        <li>
          <div><a href="${at}"><b>${system.name()}</b></a><small>every ${system.lifeDays()} days</small></div>
          <div>@template.seal(standing)</div>
          <div>@if(system.until() != null)<meter min="0" max="${system.lifeDays()}" low="14" optimum="${system.lifeDays()}" value="${standing.daysLeft()}" aria-label="${standing.daysLeft()} of ${system.lifeDays()} days left"></meter><small>${standing.validityText()}</small>
            @elseif(standing.badgeTone().equals("bad"))<small><a href="${at}/messages">${system.message() != null && !system.message().ofOwner() && system.message().at().micros() > verdict.at().micros() ? "The backup team has answered" : "The backup team knows"}</a></small>@endif</div>
          <div class="p2">@if(verdict != null && verdict.flaw() == null)${verdict.by()}, ${stay.formatTime(verdict.judgement().test().began())}<small>${CertificationLabel.testSummary(verdict.judgement().test())}</small>@endif</div>
          @if(system.undecided() != null)<a class="btn primary" href="/jobs/${system.undecided().toString()}">Review it</a>
          @elseif(card.history().points() == 0)<span class="soft">No backup yet</span>
          @elseif(!system.canTest())<span class="soft">${system.waitsForMainSite() ? "Waits for the main site" : "No folder for tests"}</span>
          @else<a class="btn" href="${at}/test">${verdict == null ? "Test now" : "Test again"}</a>@endif
        </li>
      @endfor
    </ul></div>
  @endif
`)
