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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * For each member, the highest committed index that it has acknowledged, and the index at which a spare replaced it. A
 * member cannot detect a rollback of its own directory, but the others can. Thread-safe. The indexes only grow, so
 * members merge them in any order.
 */
final class MatchIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(MatchIndexes.class);
    private static final String NAME = "CONFIRMED";
    private static final String HEADER = "synap-confirmed 1\n";
    private static final String CONFIRMED = "confirmed ";
    private static final String REPLACED = "replaced ";
    private static final String REMOVED = "removed ";
    private static final Pattern LINE = Pattern.compile("^(\\w+ \\S+) (\\d{1,18})$", Pattern.MULTILINE);
    private static final int LINES_MAX = 256;

    /** Guarded by this. */
    private final Map<String, Long> indexes = new TreeMap<>();

    /** Fetches the indexes of another member. */
    static MatchIndexes fetch(RaftGroupClient group, String member) throws IOException {
        MatchIndexes matchIndexes = new MatchIndexes();
        matchIndexes.exchange(group, member);
        return matchIndexes;
    }

    /** Adds what {@link #write} has stored. */
    void read(FileStore files, Path folder) throws IOException {
        try {
            if (files.exists(folder.resolve(NAME))) {
                merge(ChecksummedTextFile.read(files, folder.resolve(NAME)));
            }
        } catch (CorruptDataException damaged) {
            LOG.warn("{} is damaged, and is written again: {}", folder.resolve(NAME), damaged.getMessage());
        }
    }

    void write(FileStore files, Path folder) throws IOException {
        ChecksummedTextFile.write(files, folder, NAME, HEADER + print());
    }

    /** Afterwards both know what either of them knew. */
    void exchange(RaftGroupClient group, String member) throws IOException {
        MemberRequest request =
                MemberRequest.newBuilder().setMatchIndexes(toProto()).build();
        merge(group.call(member, request).getMatchIndexes());
    }

    /** Exchanges the indexes with all other members that answer, at the same time. */
    void exchangeWithOthers(RaftGroupClient group, String self) {
        group.callOthers(self, other -> exchange(group, other.name()));
    }

    synchronized MatchIndexList toProto() {
        MatchIndexList.Builder proto = MatchIndexList.newBuilder();
        indexes.forEach((subject, index) -> {
            String[] words = subject.split(" ", 2);
            proto.addEntries(MatchIndexList.Entry.newBuilder()
                    .setKind(words[0])
                    .setMember(words[1])
                    .setIndex(index));
        });
        return proto.build();
    }

    /** The lines of the file. */
    synchronized String print() {
        return indexes.entrySet().stream()
                .map(each -> each.getKey() + " " + each.getValue() + "\n")
                .collect(Collectors.joining());
    }

    /** Adds the lines of {@link #print}, and ignores others. */
    void merge(String text) {
        Matcher line = LINE.matcher(text);
        while (line.find()) {
            advance(line.group(1), Long.parseLong(line.group(2)));
        }
    }

    /** Ignores an entry that would be no valid line of the file. */
    void merge(MatchIndexList proto) {
        for (MatchIndexList.Entry each : proto.getEntriesList()) {
            String subject = each.getKind() + " " + each.getMember();
            if (LINE.matcher(subject + " " + each.getIndex()).matches()) {
                advance(subject, each.getIndex());
            }
        }
    }

    private synchronized void advance(String subject, long index) {
        indexes.merge(subject, index, Math::max);
        if (indexes.size() > LINES_MAX) {
            indexes.remove(Collections.min(indexes.entrySet(), Map.Entry.comparingByValue())
                    .getKey());
        }
    }

    /** A member has said that its disk has the entries up to this one, and that they are committed. */
    void acknowledge(String member, long index) {
        if (index >= 0) {
            advance(CONFIRMED + member, index);
        }
    }

    /** The last entry that a member is known to have acknowledged; -1 for none. */
    synchronized long matchIndex(String member) {
        return indexes.getOrDefault(CONFIRMED + member, -1L);
    }

    /** A spare replaces a member now. */
    synchronized void markReplaced(String member) {
        advance(REPLACED + member, highest());
    }

    /** An administrator removes a member now. An earlier attempt of a spare to replace it does not count any more. */
    synchronized void markRemoved(String member) {
        advance(REMOVED + member, highest());
    }

    /** The last entry that is known to be committed. */
    synchronized long highest() {
        return indexes.values().stream().reduce(0L, Math::max);
    }

    /**
     * Whether a spare has started to replace a member, and that member has neither acknowledged anything nor was
     * removed later.
     */
    synchronized boolean isReplaced(String member) {
        long replaced = indexes.getOrDefault(REPLACED + member, Long.MIN_VALUE);
        return replaced >= matchIndex(member) && replaced > indexes.getOrDefault(REMOVED + member, -1L);
    }
}
