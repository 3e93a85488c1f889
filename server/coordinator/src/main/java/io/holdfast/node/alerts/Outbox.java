package io.holdfast.node.alerts;

import io.holdfast.replication.site.MachineReport;
import io.holdfast.replication.state.AlertBook;
import io.holdfast.replication.state.Command;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One alert at one node. A letter is the difference between what is so and what its readers were told; it is sent first
 * and noted then, so that a crash between the two repeats it and never loses it. Rounds come one at a time.
 */
final class Outbox {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final int KEYS_OF_ENTRY = 500;

    private final UUID id;
    private final Post post;
    private final OwnBook own;
    private final DeferredMail deferred;
    private final Consumer<Command> record;
    private final Pacing pacing = new Pacing();

    /** What was sent, until the record is seen to have it. */
    private List<Command.AlertTold> unnoted = List.of();

    private volatile Optional<MachineReport.Mute> lack = Optional.empty();
    private volatile Optional<MachineReport.Mute> failure = Optional.empty();
    private @Nullable Resource tried;

    Outbox(UUID id, Post post, OwnBook own, Consumer<Command> record) {
        this.id = id;
        this.post = post;
        this.own = own;
        this.deferred = new DeferredMail(post);
        this.record = record;
    }

    /** Why it cannot send. A failure stands until something was sent. */
    Optional<MachineReport.Mute> mute() {
        return lack.or(() ->
                Stream.concat(failure.stream(), deferred.problem().stream())
                        .reduce((a, b) ->
                                new MachineReport.Mute(a.alert(), a.why() + "; " + b.why())));
    }

    void drop() {
        own.drop();
    }

    void round(Resource resource, Situation situation, Duration now) {
        check(resource);
        deferred.retryIfDue(resource, now);
        AlertBook shared = situation.state.alertBook(id);
        if (!unnoted.isEmpty() && shared.messages() >= unnoted.getLast().messages()) {
            unnoted = List.of();
        }
        if (situation.leads() && !unnoted.isEmpty()) {
            unnoted.forEach(record);
            return;
        }
        AlertResource alert = AlertResource.of(resource);
        Map<String, Long> told = new TreeMap<>(own.book().open());
        if (situation.leads()) {
            told.putAll(shared.open());
        }
        List<Notice> wrong = situation.wrong(alert);
        pacing.saw(wrong, now);
        List<Notice> news = new ArrayList<>(situation.moves(alert, shared.epoch()));
        wrong.stream()
                .filter(n -> !told.containsKey(n.key()))
                .sorted(Notice.ORDER)
                .forEach(news::add);
        List<Notice> over = new ArrayList<>();
        List<Notice> ended = new ArrayList<>();
        told.forEach((key, micros) -> {
            Notice notice = Notice.ofKey(key);
            if (!situation.covers(alert, notice)) {
                ended.add(notice); // it is not theirs any more, which is not the same as over
            } else if (situation.isOver(notice, micros) && !pacing.flaps(key)) {
                ended.add(notice);
                over.add(notice);
            }
        });
        if (news.isEmpty() && over.isEmpty()) {
            pacing.rest();
            note(situation, news, ended);
        } else if (pacing.isDue(alert.gather(), news.stream().anyMatch(Notice::isUrgent), now)) {
            Letter letter =
                    new Letter(
                            letterId(situation, news, over),
                            situation.cluster(),
                            situation.self,
                            alert.name(),
                            mayQuote(news, over)
                                    ? news
                                    : news.stream().map(Notice::unquoted).toList(),
                            over,
                            told.size() - ended.size(),
                            situation.leads());
            deferred.retry(resource); // so that no alarm arrives after its all-clear
            if (send(resource, letter)) {
                pacing.sent(letter, now);
                note(situation, news, ended);
            } else {
                pacing.failed(now);
            }
        }
    }

    /** A client's words go only into a message that tells of nothing but its own backup, and not after a refusal. */
    private boolean mayQuote(List<Notice> news, List<Notice> over) {
        return failure.isEmpty()
                && over.isEmpty()
                && news.size() == 1
                && news.getFirst().isOfClient()
                && !news.getFirst().kind().equals(Notice.ALARM);
    }

    private void check(Resource alert) {
        if (failure.isEmpty() || !alert.equals(tried)) {
            pacing.mended();
        }
        tried = alert;
        try {
            post.check(alert);
            lack = Optional.empty();
        } catch (IOException e) {
            lack = because(alert, String.valueOf(e.getMessage()));
        }
    }

    /** Sends now, from any thread. @return whether anybody has got it */
    boolean send(Resource alert, Letter letter) {
        try {
            Post.Delivery delivery = post.send(alert, letter);
            delivery.deferred().forEach(recipient -> deferred.add(recipient, letter));
            failure = delivery.refusal().flatMap(why -> because(alert, why));
            lack = Optional.empty();
            LOG.info("Alert {} has told: {}", letter.alert(), letter.subject());
            return true;
        } catch (IOException e) {
            String why = Notice.harmless(String.valueOf(e.getMessage()));
            failure = because(alert, why);
            lack = Optional.empty();
            LOG.warn("Alert {} could not tell '{}': {}", letter.alert(), letter.subject(), why);
            return false;
        }
    }

    private static Optional<MachineReport.Mute> because(Resource alert, String why) {
        return Optional.of(new MachineReport.Mute(alert.name(), Notice.harmless(why)));
    }

    private UUID letterId(Situation situation, List<Notice> news, List<Notice> over) {
        boolean personal = Stream.concat(news.stream(), over.stream()).anyMatch(Notice::isOwn);
        List<Object> parts =
                List.of(
                        id,
                        situation.state.alertBook(id).messages(),
                        personal ? situation.self + " " + own.book().messages() : "",
                        keys(news, _ -> true),
                        keys(over, _ -> true));
        return UUID.nameUUIDFromBytes(parts.toString().getBytes(StandardCharsets.UTF_8));
    }

    private void note(Situation situation, List<Notice> news, List<Notice> ended) {
        List<Notice> all = Stream.concat(news.stream(), ended.stream()).toList();
        Epoch epoch = situation.state.epoch();
        if (all.stream().anyMatch(Notice::isOwn)) {
            own.note(
                    new Command.AlertTold(
                            id,
                            own.book().messages() + 1,
                            epoch,
                            keys(news, Notice::isOwn),
                            keys(ended, Notice::isOwn)),
                    situation.nowMicros);
        }
        if (all.stream().allMatch(Notice::isOwn)) {
            return;
        }
        List<String> begun = keys(news, n -> !n.isOwn() && !n.isEvent());
        List<String> gone = keys(ended, n -> !n.isOwn());
        long before = situation.state.alertBook(id).messages();
        int last = Math.max(begun.size(), gone.size()) / KEYS_OF_ENTRY;
        unnoted =
                IntStream.rangeClosed(0, last)
                        .mapToObj(i ->
                                new Command.AlertTold(
                                        id,
                                        i == last ? before + 1 : before,
                                        epoch,
                                        part(begun, i),
                                        part(gone, i)))
                        .toList();
        unnoted.forEach(record);
    }

    private static List<String> part(List<String> keys, long number) {
        return keys.stream().skip(number * KEYS_OF_ENTRY).limit(KEYS_OF_ENTRY).toList();
    }

    private static List<String> keys(List<Notice> notices, Predicate<Notice> which) {
        return notices.stream().filter(which).map(Notice::key).toList();
    }
}
