@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param OwnerRestoreController.Restore model
!{var test = model.test(); var verdict = model.verdict(); var system = model.system(); boolean back = test.result().succeeded();}
@template.page(stay = stay, title = "Test of " + system.name(), at = "tests", content = @`
  @if(verdict == null)
    <form class="narrow center stack" method="post" action="/jobs/${test.job().toString()}/verdict">@template.kit.csrf(stay)
      <h1>${back ? system.name() + " is back. Is it good enough?" : "The test of " + system.name() + " has failed"}</h1>
      <ul class="steps">
        <li>@template.kit.i("info")As it was on ${stay.formatTime(test.point())}</li>
        @if(back)
          <li><span class="good">@template.kit.i("check")</span>${CertificationLabel.testSummary(test)}</li>
          <li><span class="good">@template.kit.i("check")</span>Read back and compared by hash<span class="num">all identical</span></li>
      @for(var database : model.databaseResults())<li>@template.kit.i("info")<span><b class="path">${database.path()}</b>: ${stay.plain(database.message())}</span></li>@endfor
          @if(test.program() != null)<li><span class="good">@template.kit.i("check")</span>Started by ${test.program()}<span class="num">without an error</span></li>@endif
        @endif
        !{var label = model.jobModel().plan().selection().piece().facts().label();}@if(label.isWarning())<li><span class="bad">@template.kit.i("warn")</span>This backup is ${label.explained()}. It certifies nothing</li>@endif
        @if(!test.whole())<li><span class="warn">@template.kit.i("warn")</span>This backup does not have all of the system's data, so it certifies nothing</li>@endif
      </ul>
      @template.hints(stay, model.jobModel().job())
      @if(!model.testProgramOutput().isEmpty())<p class="notice">@template.kit.i("info")<span class="said"><b>${test.program()} says:</b> ${String.join("\n", model.testProgramOutput())}</span></p>@endif
      @if(back && !test.job().equals(system.undecided()))<p>There is a newer test of ${system.name()}, which has deleted the folder of this one, so it certifies nothing. <a href="/tests">See the tests</a>.</p>
      @elseif(back)<p>Look for yourself before you answer: on ${model.jobModel().job().clientName()}, in <b class="path">${test.target()}</b>. That folder is deleted by the next test.</p>
      @else<p><a href="/systems/${system.id().toString()}/test">Fixed, test again</a>; or tell the backup team here.</p>@endif
      <div class="field"><label for="comment">Comment <small>(may stay empty)</small></label><textarea id="comment" name="comment" maxlength="${OwnerApi.Judgement.MOST_CHARS}"></textarea></div>
      <%-- Both answers look alike: the owner decides, not the design. --%>
      <div class="answer">
        @if(back && test.job().equals(system.undecided()) && test.whole() && !model.jobModel().plan().selection().piece().facts().label().isWarning())<button class="btn" name="satisfied" value="yes"><span class="good">@template.kit.i("check")</span>Yes, I am satisfied</button>@endif
        <button class="btn" name="satisfied" value="no"><span class="bad">@template.kit.i("cross")</span>No, something is wrong</button>
      </div>
      <p class="note">Your answer is signed with your key, and cannot be changed.</p>
    </form>
  @else
    !{var standing = stay.certification(system); boolean counts = system.verdict() != null && verdict.judgement().equals(system.verdict().judgement());}
    <div class="verdict narrow center ${counts && standing.badgeTone().equals("good") ? "good" : ""}">
      @template.kit.i(verdict.judgement().satisfied() ? "seal" : "mail")
      <h1>${counts ? standing.title() : "This test has its verdict: " + CertificationLabel.verdictText(verdict)}</h1>
      <p>${!counts ? "A later test counts now." : verdict.judgement().satisfied() ? "The verdict " + (standing.daysLeft() > 0 ? "is " : "") + standing.validityText() + "." : "The backup team sees this, with your comment, until somebody is satisfied with a new test."}</p>
      <a class="btn" href="/systems/${system.id().toString()}">See the evidence</a>
      @if(!verdict.judgement().satisfied())<a class="btn" href="/systems/${system.id().toString()}/messages">See what they answer</a>@endif
    </div>
  @endif
`)
