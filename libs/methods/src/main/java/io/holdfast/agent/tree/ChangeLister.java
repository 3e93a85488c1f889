package io.holdfast.agent.tree;

import com.google.protobuf.ByteString;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.CompareOrder;
import io.holdfast.agent.proto.v1.CompareReply;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Serves a request to compare two backups: sends one page of changes, then the totals of all changes. */
public final class ChangeLister implements TreeDiff.Sink {
    private final CompareOrder order;
    private final Consumer<CompareReply> replies;
    private final Map<String, CompareReply.Builder> totalsByKind = new TreeMap<>();
    private long changesSeen;

    private ChangeLister(CompareOrder order, Consumer<CompareReply> replies) {
        this.order = order;
        this.replies = replies;
    }

    /** Compares the order's paths in these backups. */
    public static void run(CompareOrder order, PieceReader older, PieceReader newer, Consumer<CompareReply> replies)
            throws IOException {
        ManifestEntry before = older.entry(order.getOlderPath()).orElse(null);
        ManifestEntry after = newer.entry(order.getNewerPath()).orElse(null);
        if (before == null && after == null) {
            throw new JobFailed("Neither backup has that path");
        }
        ChangeLister lister = new ChangeLister(order, replies);
        TreeDiff.compare(older, before, newer, after, lister);
        lister.totalsByKind.values().forEach(total -> replies.accept(total.build()));
    }

    @Override
    public void accept(TreeDiff.Change change) {
        String kind = Letters.lower(change.kind().name());
        ManifestEntry entry = change.entry();
        addToTotal(kind, entry.size());
        if (change.kind() != TreeDiff.Kind.METADATA) {
            sendIfOnPage(kind, change.path(), entry.subtree().isPresent(), entry.size());
        }
    }

    @Override
    public void onDamaged(byte[] path, String reason) {
        addToTotal("damaged", 0);
        sendIfOnPage("damaged", path, true, 0);
    }

    private void addToTotal(String kind, long bytes) {
        CompareReply.Builder total = totalsByKind.computeIfAbsent(
                kind, _ -> CompareReply.newBuilder().setKind(kind));
        total.setCount(total.getCount() + 1).setBytes(total.getBytes() + bytes);
    }

    private void sendIfOnPage(String kind, byte[] path, boolean folder, long bytes) {
        long place = changesSeen++ - order.getSkip();
        if (place >= 0 && place < order.getLimit()) {
            replies.accept(CompareReply.newBuilder()
                    .setKind(kind)
                    .setPath(ByteString.copyFrom(path))
                    .setFolder(folder)
                    .setBytes(bytes)
                    .build());
        }
    }
}
