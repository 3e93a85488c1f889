package io.holdfast.node.service.sites;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.client.RehearsalReports;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.ContactResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Describes the last change of the active site, and the next, from the cluster state. Pure. */
public final class SiteSwitchViews {
    private SiteSwitchViews() {}

    /** Returns what to expect if the given site became active. */
    public static OutlookView of(StateQueries queries, Site to) {
        ClusterState state = queries.state();
        List<StateQueries.Client> unbacked = queries.clients().stream()
                .filter(c -> queries.noBackupReason(c, to).isPresent())
                .toList();
        List<ClientResource> waiting = unbacked.stream()
                .map(StateQueries.Client::view)
                .filter(c -> !c.retired())
                .toList();
        List<String> critical = waiting.stream()
                .filter(ClientResource::critical)
                .map(ClientResource::name)
                .sorted()
                .toList();
        return new OutlookView(
                ApiViewFactory.previewLossLedger(state, Optional.empty()).entries(),
                queries.clients().size() - unbacked.size(),
                critical,
                waiting.size() - critical.size(),
                // Skip the sources of clients that are not backed up there. Their storage must
                // still be mapped.
                ApiViewFactory.unmappedIdentifiers(
                        queries, to, c -> queries.noBackupReason(c, to).isEmpty()),
                RehearsalReports.inShort(StateResources.all(state, Resource.Type.REHEARSAL)),
                StateResources.all(state, Resource.Type.SCHEDULE)
                        .map(ScheduleResource::of)
                        .filter(ScheduleResource::isOfRehearsals)
                        .map(s -> s.cron() + " (" + s.zone() + ")")
                        .toList(),
                state.jobs().stream()
                        .map(job -> Math.max(job.openedMicros(), job.endedMicros()))
                        .max(Long::compare)
                        .map(Moment::of)
                        .orElse(null));
    }

    /** Returns the change that made the site active, ignoring later epochs that it opened while running alone. */
    public static Optional<StandingView.Change> lastActivation(List<EpochRecord> epochs, Site active) {
        return epochs.reversed().stream()
                .takeWhile(e -> e.change().epoch().site() == active)
                .reduce((_, earlier) -> earlier)
                .filter(e -> e.change().kind() != EpochChangeKind.FIRST)
                .map(e -> new StandingView.Change(
                        e.change().kind().name(),
                        Moment.of(e.timeMicros()),
                        e.change().operator()));
    }

    /** Returns a site's contact persons, sorted by name. */
    public static List<StandingView.Contact> contacts(ClusterState state, Site site) {
        return StateResources.all(state, Resource.Type.CONTACT)
                .map(ContactResource::of)
                .filter(c -> c.site().orElse(site) == site)
                .sorted(Comparator.comparing(ContactResource::name))
                .map(c -> new StandingView.Contact(c.name(), c.phone()))
                .toList();
    }
}
