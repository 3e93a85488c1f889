@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.setup.*
@import io.holdfast.standard.PolicyResource.GreenAt
@import io.holdfast.standard.TimeSpan
@param ConsoleRequest visit
@param PolicyDraft draft
@param RetentionFields keep
@param io.holdfast.node.api.ApiException error
!{var address = PageLinks.to("/policies", "policy", draft.name());}
<section class="block space2" id="edit" aria-labelledby="edit-title">
  <header><h2 id="edit-title">${draft.name()}</h2><span class="soft">${PageFormat.count(draft.clientCount(), "client")}</span>
    <span>@if(draft.clientCount() == 0)@template.actions.link(visit, "policy remove", "Remove", draft.name(), "btn quiet")@endif@template.actions.link(visit, "policy set", "Lock, DR and more", draft.name(), "btn quiet")</span></header>
  @template.kit.error(error)
  <div class="cols edit">
    <form class="stack" id="draft" method="post" action="${address}#edit">@template.kit.csrf(visit)
      @for(var key : PolicyDraft.FIELD_KEYS)<input type="hidden" name="was.${key}" value="${draft.originalValues().get(key)}">@endfor
      @template.setup.keep(keep, draft.error())
      <div class="field"><label for="rpo">Maximum data loss (RPO)</label><select id="rpo" name="rpo"><option value="">${draft.fieldValue("critical-rpo").isEmpty() ? "No target: the schedule alone" : "Only for critical clients: " + draft.fieldValue("critical-rpo")}</option>
        @for(var rpo : draft.rpoChoices())<option value="${rpo}" selected="${rpo.equals(draft.fieldValue("rpo"))}">${PolicySummaries.formatDuration(TimeSpan.parse(rpo))}</option>@endfor</select></div>
      <fieldset class="stack tight"><legend>A backup is green when it is</legend>
        @for(var level : GreenAt.values())
          <label class="choice"><input type="radio" name="green-at" value="${level.word()}" checked="${level.word().equals(draft.fieldValue("green-at"))}"><span>${PolicySummaries.describeLevel(level)}</span>
            <small>${level == GreenAt.LOCAL ? "fastest; lost if that site is lost" : level == GreenAt.DR_LOG ? "its data may still be replicating" : "it can be restored at either"}</small></label>
        @endfor</fieldset>
      <div class="row">@if(CommandRunner.canRun(visit, "policy set"))<button id="save" class="btn primary ${draft.expiringBackups() > 0 ? "danger" : ""}">${draft.saveButtonLabel()}</button>@endif<noscript><button class="btn" name="try" value="1">Try it</button></noscript></div>
      <div id="save-line">@template.kit.cli(draft.saveCommand().shellCommand())</div>
    </form>
    <div aria-live="polite" hx-get="${address}" hx-trigger="input from:#draft delay:300ms" hx-include="#draft" hx-params="not csrf" hx-select="#simulated" hx-select-oob="#save,#save-line,#wrong"><div id="simulated">
      @if(draft.calendar() == null)
        <p class="sentence">This is not a rule yet.</p>
      @else
        <p class="sentence">${draft.calendar().summary()}</p>
        @for(var said : draft.impactMessages())<p class="${draft.expiringBackups() > 0 ? "bad" : draft.expiringBackups() < 0 ? "warn" : "soft"}">${PageText.of(said)}</p>@endfor
        <svg class="sim" viewBox="0 0 646 104" role="img" aria-label="Which daily backups of the last year are kept">
          @for(int i = 0; i < draft.calendar().days().size(); i++)!{var day = draft.calendar().days().get(i);}<rect class="${day.cssClass()}" x="${i / 7 * 12}" y="${i % 7 * 12 + 16}" width="10" height="10" rx="${day.keptByCurrent() && !day.keptByNew() ? 5 : 2}"><title>${day.date().toString()}</title></rect>@if(!day.monthLabel().isEmpty())<text x="${i / 7 * 12}" y="9">${day.monthLabel()}</text>@endif@endfor
        </svg>
        <p class="legend"><span><svg viewBox="0 0 9 9" aria-hidden="true"><rect class="f-accent" width="9" height="9" rx="2"/></svg>stays</span><span><svg viewBox="0 0 9 9" aria-hidden="true"><rect class="f-none" width="9" height="9" rx="2"/></svg>gone</span><span><svg viewBox="0 0 9 9" aria-hidden="true"><rect class="f-bad" width="9" height="9" rx="5"/></svg>kept now, not if you save</span></p>
        <p class="note space">The newest backup of a client never expires automatically. Legal holds and locks always win.@if(!draft.fieldValue("retention-dr").isEmpty()) DR has its own retention: ${PageText.of(draft.fieldValue("retention-dr"))}.@endif</p>
      @endif
    </div></div>
  </div>
</section>
