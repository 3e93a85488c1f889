package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** The state of sent alerts, so that a new leader at either site does not repeat them. */
final class AlertSection extends ClusterStateSection {
    /** Keyed by the id of the alert resource; an entry is created and removed with that resource. */
    PersistentMap<UUID, SentAlerts> sentByAlert = PersistentMap.empty();

    AlertSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        for (var e : sentByAlert) {
            var book = builder.addAlertBooksBuilder()
                    .setAlert(StateValueCodec.uuid(e.getKey()))
                    .setMessages(e.getValue().messages())
                    .setEpoch(StateValueCodec.epoch(e.getValue().epoch()));
            e.getValue()
                    .open()
                    .forEach((key, micros) -> book.addOpenBuilder().setKey(key).setMicros(micros));
        }
    }

    @Override
    void read(State proto) {
        for (var book : proto.getAlertBooksList()) {
            Map<String, Long> open = new TreeMap<>();
            book.getOpenList().forEach(o -> open.put(o.getKey(), o.getMicros()));
            sentByAlert = sentByAlert.with(
                    StateValueCodec.uuid(book.getAlert()),
                    new SentAlerts(book.getMessages(), StateValueCodec.epoch(book.getEpoch()), open));
        }
    }

    void onResourceWritten(Resource resource) {
        if (resource.type() == Resource.Type.ALERT && !sentByAlert.containsKey(resource.id())) {
            sentByAlert = sentByAlert.with(resource.id(), new SentAlerts(0, sections.site.epoch, Map.of()));
        }
    }

    void onResourceRemoved(UUID resource) {
        sentByAlert = sentByAlert.without(resource);
    }

    /** Does nothing if the alert was removed in the meantime. */
    CommandReply recordSent(StateCommand.AlertTold command, long nowMicros) {
        sentByAlert
                .get(command.alert())
                .ifPresent(book -> sentByAlert = sentByAlert.with(command.alert(), book.withSent(command, nowMicros)));
        return new CommandReply.Done(0);
    }
}
