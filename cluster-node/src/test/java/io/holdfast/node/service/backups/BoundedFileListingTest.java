package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.node.api.EntryView;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BoundedFileListingTest {
    private static ListEntry entry(int bytes) {
        return ListEntry.newBuilder()
                .setPath(ByteString.copyFromUtf8("a/".repeat(bytes).substring(bytes)))
                .setType("file")
                .build();
    }

    private static List<EntryView> all(Iterator<ListEntry> found) {
        return BoundedFileListing.of(found, "", true);
    }

    private static Iterator<ListEntry> endless(int bytes) {
        return Stream.generate(() -> entry(bytes)).iterator();
    }

    @Test
    void anAgentThatListsWithoutEndIsCutShort() {
        List<EntryView> many = all(endless(3));
        assertThat(many).hasSize(BoundedFileListing.MAX_ENTRIES + 1);
        assertThat(many.getLast().tellsOfMore()).isTrue();
        assertThat(many.getLast().path()).contains("the first 50000 entries", "below it");

        assertThat(all(endless(1 << 20))).hasSize(5);
        assertThat(all(endless(5 << 20))).singleElement().matches(EntryView::tellsOfMore);
    }

    @Test
    void whatCountsIsTheTextThatAnEntryBecomes() {
        ListEntry spelledLong = entry(3).toBuilder()
                .setLinkTarget(ByteString.copyFrom(new byte[600_000]))
                .build();
        assertThat(all(Stream.generate(() -> spelledLong).iterator())).hasSize(2);
    }

    @Test
    void aNameOrTypeThatNoDiskHasIsCut() {
        String longest = "\u20ac".repeat(255);
        List<EntryView> listed = all(Stream.of(longest, "\1".repeat(1_000_000))
                .map(name -> ListEntry.newBuilder()
                        .setPath(ByteString.copyFromUtf8("etc/" + name))
                        .setType(name)
                        .build())
                .iterator());
        assertThat(listed).extracting(EntryView::type).containsOnly("unknown");
        assertThat(listed.getFirst().path()).isEqualTo("etc/" + longest);
        assertThat(listed.getLast().path().length()).isLessThan(5_000);
        assertThat(listed.getLast().path()).startsWith("etc/\\x01").endsWith("... (1000000 bytes)");
    }

    @Test
    void foldersThatWereNotLookedIntoAreToldOfInOurWords() {
        ListEntry closed = entry(99).toBuilder().setType("closed").setSize(2).build();
        List<EntryView> listed = all(List.of(entry(3), closed, entry(3)).iterator());
        assertThat(listed).hasSize(2);
        assertThat(listed.getLast().tellsOfMore()).isTrue();
        assertThat(listed.getLast().path()).startsWith("2 folders are listed without");
    }

    @Test
    void whatFitsIsListedWhole() {
        List<EntryView> all = all(
                Collections.nCopies(BoundedFileListing.MAX_ENTRIES, entry(3)).iterator());
        assertThat(all).hasSize(BoundedFileListing.MAX_ENTRIES).noneMatch(EntryView::tellsOfMore);
    }

    @Test
    void anEntryOfOneFolderIsNoLongerThanThatAndAName() {
        String deep = "a/".repeat(999) + "a";
        ListEntry within = entry(3).toBuilder()
                .setPath(ByteString.copyFromUtf8(deep + "/b"))
                .build();

        List<EntryView> listed =
                BoundedFileListing.of(List.of(within, entry(500_000)).iterator(), deep, false);

        assertThat(listed.getFirst().path()).isEqualTo(deep + "/b");
        assertThat(listed.getLast().path().length()).isLessThan(3_100);
    }
}
