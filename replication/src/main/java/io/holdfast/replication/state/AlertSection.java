package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** The state of sent alerts, so that a new leader at either site does not repeat them. */
final class AlertSection extends ClusterStateSection {
    /** Keyed by the id of the alert resource; an entry is created and removed with that resource. */
    PersistentMap<UUID, SentAlerts> books = PersistentMap.empty();

    AlertSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        books.forEach(e -> {
            var book =
                    b.addAlertBooksBuilder()
                            .setAlert(StateValueCodec.uuid(e.getKey()))
                            .setMessages(e.getValue().messages())
                            .setEpoch(StateValueCodec.epoch(e.getValue().epoch()));
            e.getValue()
                    .open()
                    .forEach((key, micros) -> book.addOpenBuilder().setKey(key).setMicros(micros));
        });
    }

    @Override
    void read(State p) {
        for (var book : p.getAlertBooksList()) {
            Map<String, Long> open = new TreeMap<>();
            book.getOpenList().forEach(o -> open.put(o.getKey(), o.getMicros()));
            books =
                    books.with(
                            StateValueCodec.uuid(book.getAlert()),
                            new SentAlerts(
                                    book.getMessages(),
                                    StateValueCodec.epoch(book.getEpoch()),
                                    open));
        }
    }

    void written(Resource resource) {
        if (resource.type() == Resource.Type.ALERT && !books.containsKey(resource.id())) {
            books = books.with(resource.id(), new SentAlerts(0, all.site.epoch, Map.of()));
        }
    }

    void removed(UUID resource) {
        books = books.without(resource);
    }

    /** Does nothing if the alert was removed in the meantime. */
    CommandReply told(StateCommand.AlertTold c, long now) {
        books.get(c.alert()).ifPresent(book -> books = books.with(c.alert(), book.after(c, now)));
        return new CommandReply.Done(0);
    }
}
