@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@param PortalRequest stay
@param ConversationPageController.Form model
!{var now = model.settings(); var kept = model.stored();}
@template.page(stay = stay, title = "Settings", at = "settings", content = @`
  <form class="narrow center stack" method="post" action="/settings">@template.kit.csrf(stay)
    <h1>${kept.settings().to().isEmpty() ? "You get no messages" : switch (kept.settings().tell()) { case FAILURE -> "You are notified when something fails"; case ALWAYS -> "You are notified of every job"; case NEVER -> "You get no job notifications"; }}</h1>
    @if(kept.problem() != null)<p class="notice warn">@template.kit.i("warn")<span class="path">Your last message has not arrived: ${stay.plain(kept.problem() + ".")}</span></p>@endif
    <div class="field"><label for="to">Send messages to</label>
      <input id="to" name="to" value="${now.to()}" maxlength="1500" autocapitalize="off" spellcheck="false" aria-describedby="places" aria-invalid="${model.error().isEmpty() ? null : "true"}">
      @if(!model.error().isEmpty())<span class="error path" id="places" role="alert">${model.error()}</span>
      @else<span class="note path" id="places">${kept.places().isEmpty() ? "The backup team has not set up messages to owners yet." : "A mail address, or the URL of a webhook, at: " + String.join(", ", kept.places())}</span>@endif</div>
    <fieldset class="stack tight"><legend>Notify me</legend>
      <label class="choice"><input type="radio" name="tell" value="FAILURE" checked="${now.tell() == OwnerApi.Tell.FAILURE}"><span>On failure</span><small>Also of warnings, of a test that waits for you, and when the backup team answers.</small></label>
      <label class="choice"><input type="radio" name="tell" value="ALWAYS" checked="${now.tell() == OwnerApi.Tell.ALWAYS}"><span>Always</span><small>The same, and of each backup and restore that is done.</small></label>
      <label class="choice"><input type="radio" name="tell" value="NEVER" checked="${now.tell() == OwnerApi.Tell.NEVER}"><span>Never</span><small>Check the portal yourself.</small></label>
    </fieldset>
    <div class="field"><label for="remind">Remind me of systems that are not certified</label><select id="remind" name="remind">
      @for(int days : ConversationPageController.REMINDER_DAYS)<option value="${days}" selected="${days == now.remindDays()}">${days == 0 ? "never" : days == 1 ? "every day" : "every " + days + " days"}</option>@endfor</select></div>
    <div class="field"><label for="dates">Language of dates</label><select id="dates" name="dates">
      @for(var dates : Dates.values())<option value="${dates.name()}" selected="${dates == now.dates()}">${dates.title()}: ${dates.day(stay.zonedNow().toLocalDate())}</option>@endfor</select></div>
    <div class="field"><label for="keep">Keep statistics for</label><select id="keep" name="keep" aria-describedby="kept">
      @for(int years : ConversationPageController.RETENTION_YEARS)<option value="${years}" selected="${years == now.keepYears()}">${PageFormat.count(years, "year")}</option>@endfor</select>
      <span class="note" id="kept">Independent of backup retention. In a team, the longest setting applies.</span></div>
    <div><button class="btn primary">Save</button></div>
  </form>
`)
