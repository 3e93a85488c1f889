@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.node.console.dr.*
@import io.holdfast.web.model.SiteStatusSummary.Phase
@param ConsoleRequest visit
@param DrPage model
!{var sites = model.sites(); var head = model.headline(); boolean leads = model.way().isOpen() && !model.isSwitchingSites();}
@template.kit.page(visit = visit, title = "Disaster recovery", content = @`
@template.dr.again(model.isBusy())
<div class="head" id="head" data-live="${model.isBusy() ? "1" : model.way().openRun().isPresent() ? "2" : sites.phase() == Phase.IN_SYNC || !sites.areBothReachable() ? "8" : "3"}">
  <div><h1>${head.title()}</h1><p>${head.text()}</p></div>
  <div class="row">@template.kit.cli("holdfast status")</div>
</div>
@template.dr.needs(visit, DrPage.switchoverBlockers(visit.status().needs()))
<div id="late" data-live>@template.dr.late(visit, model.way().lateBackups())</div>
<div id="way" data-live>@if(leads)@template.dr.way(visit, model)@endif</div>
@template.dr.sites(visit)
<div id="moving" data-live role="status">
  @if(visit.field("wrong").equals("epoch") && !model.isSwitchingSites() && model.switchoverResult().isEmpty())
    <div class="notice warn">@template.kit.i("warn")<div><b>Nothing was done.</b> The active site has changed since that form was shown.</div></div>
  @endif
  @if(model.switchoverResult().isPresent())
    <div class="notice ${model.movedWithStandIns() ? "warn" : ""}">@template.kit.i(model.movedWithStandIns() ? "warn" : "info")<div>
      @if(model.movedWithStandIns())<b>The backups have moved, the files of your clients have not.</b>
        The name of a client with a stand-in now means its machine at ${SiteStatusSummary.name(sites.active())}. If people have worked on the other one, <a href="/restore">restore</a> its last backup onto this one.
      @else<b>The backups have moved.</b>@endif
      @if(!sites.thisSite().equals(sites.active()))<p class="space">This console keeps working. The active site's console is at:</p>@template.dr.consoles(sites.active(), "/")@endif</div></div>
  @endif
  @if(model.isSwitchingSites() && !model.steps().isEmpty() || model.switchoverResult().isPresent())
    <section class="block" aria-labelledby="steps"><header><h2 id="steps">The move, step by step</h2></header>@template.dr.checks(model.steps())</section>
  @endif
</div>
<div id="report" data-live>@template.dr.report(visit, model)</div>
<div class="cols wide">
  <div id="loss" data-live>
    @if(!sites.hasOneSite() && !model.isSwitchingSites())
      @template.dr.loss(visit, model)
      @if(!sites.isDrActive() || !sites.hasFailedOver())
        <section class="block" aria-labelledby="pre">
          <header><h2 id="pre">If ${SiteStatusSummary.name(sites.active())} were lost now</h2>@template.kit.cli(sites.isDrActive() ? "holdfast failover --dry-run --site local" : "holdfast failover --dry-run")</header>
          @template.dr.checks(model.readinessChecks())
          @if(sites.view().change() != null && model.ledger().value() == null)<p class="note space"><a href="/dr?show=loss">What the last takeover has lost, and what came back</a></p>@endif
        </section>
      @endif
    @endif
  </div>
  <div id="move" data-live>@if(!sites.hasOneSite() && !model.isSwitchingSites() && !leads)@template.dr.move(visit, model)@endif</div>
</div>
<div id="rehearsals" data-live>@if(!sites.hasOneSite())@template.dr.rehearsals(visit, model)@endif</div>
`)
