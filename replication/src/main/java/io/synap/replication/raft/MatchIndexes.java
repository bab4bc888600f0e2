package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.v1.MembershipProtos.MatchIndexList;
import io.synap.replication.raft.v1.MembershipProtos.MemberRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the highest committed Raft index that each member has acknowledged. A member whose data directory was rolled
 * back, for example to a disk snapshot, cannot detect that alone; it compares its log with the index that the others
 * have recorded for it.
 *
 * <p>The class also records the index at which a member was removed by an administrator or replaced by a spare (a
 * non-voting standby server). Indexes only grow, so members can merge their copies in any order. Thread-safe.
 */
final class MatchIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(MatchIndexes.class);
    private static final String FILE_NAME = "CONFIRMED";
    private static final String HEADER = "synap-confirmed 1\n";
    private static final String CONFIRMED = "confirmed ";
    private static final String REPLACED = "replaced ";
    private static final String REMOVED = "removed ";
    private static final Pattern LINE = Pattern.compile("^(\\w+ \\S+) (\\d{1,18})$", Pattern.MULTILINE);
    private static final int LINES_MAX = 256;

    /** The indexes by "kind member", such as "confirmed node1". Guarded by this. */
    private final Map<String, Long> indexes = new TreeMap<>();

    /** Fetches the indexes of another member. */
    static MatchIndexes fetch(RaftGroupClient group, String member) throws IOException {
        MatchIndexes matchIndexes = new MatchIndexes();
        matchIndexes.exchange(group, member);
        return matchIndexes;
    }

    /** Merges the indexes that {@link #write} has stored. */
    void read(FileStore files, Path folder) throws IOException {
        try {
            if (files.exists(folder.resolve(FILE_NAME))) {
                merge(ChecksummedTextFile.read(files, folder.resolve(FILE_NAME)));
            }
        } catch (CorruptDataException e) {
            LOG.warn("{} is damaged, and is written again: {}", folder.resolve(FILE_NAME), e.getMessage());
        }
    }

    void write(FileStore files, Path folder) throws IOException {
        ChecksummedTextFile.write(files, folder, FILE_NAME, HEADER + print());
    }

    /** Exchanges indexes with another member, so that both have the merged result. */
    void exchange(RaftGroupClient group, String member) throws IOException {
        MemberRequest request =
                MemberRequest.newBuilder().setMatchIndexes(toProto()).build();
        merge(group.call(member, request).getMatchIndexes());
    }

    /** Exchanges indexes with all other reachable members, in parallel. Returns whether any has responded. */
    boolean exchangeWithOthers(RaftGroupClient group, String self) {
        AtomicBoolean responded = new AtomicBoolean();
        group.callOthers(self, other -> {
            exchange(group, other.name());
            responded.set(true);
        });
        return responded.get();
    }

    synchronized MatchIndexList toProto() {
        MatchIndexList.Builder proto = MatchIndexList.newBuilder();
        indexes.forEach((key, index) -> {
            String[] words = key.split(" ", 2);
            proto.addEntries(MatchIndexList.Entry.newBuilder()
                    .setKind(words[0])
                    .setMember(words[1])
                    .setIndex(index));
        });
        return proto.build();
    }

    /** Formats the indexes for the file, as one "kind member index" line each. */
    synchronized String print() {
        return indexes.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue() + "\n")
                .collect(Collectors.joining());
    }

    /** Merges lines in the format of {@link #print}. Other lines are ignored. */
    void merge(String text) {
        Matcher line = LINE.matcher(text);
        while (line.find()) {
            advance(line.group(1), Long.parseLong(line.group(2)));
        }
    }

    /** Merges received indexes. An entry that would not form a valid line of the file is ignored. */
    void merge(MatchIndexList proto) {
        for (MatchIndexList.Entry entry : proto.getEntriesList()) {
            String key = entry.getKind() + " " + entry.getMember();
            if (LINE.matcher(key + " " + entry.getIndex()).matches()) {
                advance(key, entry.getIndex());
            }
        }
    }

    private synchronized void advance(String key, long index) {
        indexes.merge(key, index, Math::max);
        if (indexes.size() > LINES_MAX) {
            // Bound the size by evicting the entry with the oldest index.
            indexes.remove(Collections.min(indexes.entrySet(), Map.Entry.comparingByValue())
                    .getKey());
        }
    }

    /** Records that a member has the entries up to this index on disk, and knows that they are committed. */
    void acknowledge(String member, long index) {
        if (index >= 0) {
            advance(CONFIRMED + member, index);
        }
    }

    /** The last entry that a member is known to have acknowledged; -1 for none. */
    synchronized long matchIndex(String member) {
        return indexes.getOrDefault(CONFIRMED + member, -1L);
    }

    /** Records that a spare is replacing a member. */
    synchronized void markReplaced(String member) {
        advance(REPLACED + member, highest());
    }

    /** Records that an administrator is removing a member. This overrides a spare's earlier attempt to replace it. */
    synchronized void markRemoved(String member) {
        advance(REMOVED + member, highest());
    }

    /** Returns a copy of the records of replaced and removed members. */
    synchronized Map<String, Long> removalRecords() {
        Map<String, Long> records = new TreeMap<>(indexes);
        records.keySet().removeIf(key -> key.startsWith(CONFIRMED));
        return records;
    }

    /** Returns the highest recorded index, which is known to be committed; 0 if there is none. */
    synchronized long highest() {
        return indexes.values().stream().reduce(0L, Math::max);
    }

    /**
     * Returns whether a spare has started to replace the member. A later acknowledgement by the member, or its removal
     * by an administrator, cancels that.
     */
    synchronized boolean isReplaced(String member) {
        return wasRemovedBySpare(member) && indexes.getOrDefault(REPLACED + member, -1L) >= matchIndex(member);
    }

    /**
     * Returns whether a spare, and not an administrator, has removed a server that is known to be no member. Its
     * acknowledgements do not matter, because it can have sent some between the spare's record and its removal.
     */
    synchronized boolean wasRemovedBySpare(String server) {
        return indexes.getOrDefault(REPLACED + server, -1L) > indexes.getOrDefault(REMOVED + server, -1L);
    }
}
