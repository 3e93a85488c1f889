@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.node.console.dr.TakeoverPage.State
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param TakeoverPage model
!{var sites = model.sites(); var state = model.state(); var here = SiteStatusSummary.name(sites.thisSite()); var there = SiteStatusSummary.name(sites.otherSite());}
!{boolean open = state == State.LOST || state == State.NEEDS_FORCE || state == State.ANSWERS || state == State.REFUSED;}
@template.kit.bare(visit = visit, title = model.title(), look = "war", content = @`
<div class="tape" aria-hidden="true"></div>
@template.dr.again(busy = state == State.RUNNING)
<main id="main">
  <div>
    <p class="soft">Holdfast <b>${sites.view().name()}</b>, seen from node ${sites.view().node()} at ${here}</p>
    <div id="title" class="space" role="status" data-live="${state == State.RUNNING ? "1" : open && state != State.ANSWERS ? "2" : "8"}">
      <h1>${model.title()}</h1>
      @if(model.failoverResult().isPresent())<p class="clock">Writable <b>${FailoverChecklists.formatMillis(model.failoverResult().get().writableMillis())}</b> after the command</p>
      @elseif(state == State.DONE)<p class="clock">${PageFormat.timestamp(sites.view().change().at())}, by ${sites.view().change().kind().equals("AUTOMATIC") ? "itself" : sites.view().change().who()}</p>@endif
    </div>
    <div id="sides" data-live>
      @if(open)
        <div class="sides space2">
          @if(sites.areBothReachable())<div><b>${sites.otherSite().site()}</b>${sites.statusLabel(sites.otherSite())}</div>
          @else<div class="lost"><b>${sites.otherSite().site()}</b>unreachable for <span role="timer">${sites.outageDuration(sites.otherSite())}</span></div>@endif
          <svg class="${sites.areBothReachable() ? "whole" : null}" viewBox="0 0 48 20" aria-hidden="true"><path d="${sites.areBothReachable() ? "M4 10h40" : "M4 10h10M34 10h10M18 4l12 12M30 4 18 16"}"/></svg>
          <div><b>${sites.thisSite().site()}</b>${sites.statusLabel(sites.thisSite())}</div>
        </div>
      @endif
    </div>
  </div>

  <div id="way" class="${open ? "wizardry" : "stack"}" data-live>
  @if(open)
    @template.kit.error(model.failoverError())
    @if(state == State.ANSWERS)
      <div><p><b>${sites.hasLeader() ? "There is nothing to take over." : "It has no leader at the moment: give it a minute."}</b> Below is what this page says when ${there} is lost.</p>
        <p class="space"><a class="btn primary" href="/">To the overview</a></p></div>
    @endif
    <section aria-labelledby="w1">
      @if(state == State.NEEDS_FORCE && sites.areBothReachable())
        <h2 id="w1">${SiteStatusSummary.capitalizedName(sites.otherSite())} is alive</h2>
        <p>Take over by force only if it must not continue. Its jobs are aborted. <a href="/dr">A switchover</a> loses nothing.</p>
      @else
        <h2 id="w1">Ask somebody who can see it</h2>
        <p>Down, or only cut off from here? If it is alive, it may still make backups. <b>While you ask, nothing that was saved gets lost.</b></p>
      @endif
      @if(sites.view().automatic())<p class="space">This cluster takes over automatically when its witness has lost the active site, too.@if(!sites.areBothReachable()) So far that has not happened: the witness may still hear ${there}, or be gone as well.@endif</p>@endif
      @for(var contact : sites.otherSite().contacts())
        <p class="space"><a class="btn" href="${TakeoverPage.phoneLink(contact)}">Call ${contact.name()}, ${contact.phone()}</a></p>
      @else
        <p class="space soft">No contacts are configured.</p>
      @endfor
    </section>

    <section aria-labelledby="w2">
      <h2 id="w2">Know what taking over does</h2>
      @template.dr.checks(model.readinessChecks(), false)
    </section>

    <section aria-labelledby="w3">
      <h2 id="w3">Take over</h2>
      @if(state == State.REFUSED || state == State.NEEDS_FORCE && !sites.areBothReachable())
        @for(var refusal : model.refusals())<div class="notice warn">@template.kit.i("warn")<div>${PageText.of(refusal)}.</div></div>@endfor
      @endif
      @if(!visit.rights().may(Permission.MOVE))
        <p>That requires a DR operator or an administrator. <a href="/account">You are signed in as ${visit.userName()}.</a></p>
      @elseif(state == State.ANSWERS)
        <p>Not while ${there} answers. <a href="/takeover?force=1">It answers, but must not continue …</a></p>
      @elseif(state == State.REFUSED)
        @if(sites.thisSite().nodes().size() > 1)<p>Another node of this site may be able to:</p>@template.dr.consoles(sites.thisSite(), "/takeover")@endif
      @else
        <form class="confirm" method="post" action="/takeover">
          @if(state == State.NEEDS_FORCE)<input type="hidden" name="force" value="1">@endif
          @template.dr.confirm(visit, model.confirmationWord(), "Take over at " + here + (state.equals(State.NEEDS_FORCE) ? " by force" : ""), model.command())
        </form>
      @endif
    </section>
    @if(state != State.ANSWERS)<p><a href="/takeover/later">Look at the other pages first</a></p>@endif
  @elseif(state == State.NOTHING)
    <div>
      @if(sites.hasOneSite())<p>This cluster has one site.</p>
      @else<p>This site is the active one. When it is lost, open the console at ${there}:</p>@template.dr.consoles(sites.otherSite(), "/takeover")@endif
      <p class="space2"><a class="btn primary" href="/dr">Disaster recovery</a></p>
    </div>
  @else
    @template.dr.checks(model.steps())
    @if(state == State.RUNNING)<p class="soft">It continues if you close or reload this page.</p>
    @else
      <section aria-labelledby="w4">
        <h2 id="w4">What now</h2>
        !{var way = WayHome.of(visit);}
        @template.plans.next(visit, way)
        @if(!way.plans().isEmpty())<div class="gap2">@template.dr.checks(way.planLines())</div>@endif
        <div class="row">
          @if(visit.rights().maySomewhere(Permission.RESTORE))<a class="btn ${way.next().isEmpty() ? "primary" : ""}" href="/restore">@template.kit.i("restore")Restore something</a>@endif
          @if(way.places().error() != null)<a class="btn" href="/plans">Recovery plans</a>@endif
          <a class="btn" href="/dr?show=loss">See what may be lost${sites.isDrActive() ? ", and how to fail back" : ""}</a></div>
        @template.dr.suspended(visit)
        @if(sites.view().backedUp() > sites.view().ownAddresses())<p class="space">The name of a client with a stand-in now means its machine at DR. Restore onto it first: the next backup is of that machine.</p>@endif
        <p class="space soft">@if(sites.areBothReachable())${SiteStatusSummary.capitalizedName(sites.otherSite())} answers, and cannot do harm@else If ${there} comes back on its own, it cannot do harm@endif: it is fenced as soon as it hears of this.</p>
      </section>
    @endif
  @endif
  </div>
</main>
`)
