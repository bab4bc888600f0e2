package io.synap.replication.consensus;

import io.synap.replication.damage.DamagedException;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.TextFile;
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
final class Roll {
    /** The prefix of the RPC that exchanges match indexes. */
    static final String QUESTION = "roll\n";

    private static final Logger LOG = LoggerFactory.getLogger(Roll.class);
    private static final String NAME = "CONFIRMED";
    private static final String TITLE = "synap-confirmed 1\n";
    private static final String CONFIRMED = "confirmed ";
    private static final String REPLACED = "replaced ";
    private static final String REMOVED = "removed ";
    private static final Pattern LINE = Pattern.compile("^(\\w+ \\S+) (\\d{1,18})$", Pattern.MULTILINE);
    private static final int LINES_MAX = 256;

    /** Guarded by this. */
    private final Map<String, Long> indexes = new TreeMap<>();

    /** Fetches the indexes of another member. */
    static Roll of(Group group, String member) throws IOException {
        Roll roll = new Roll();
        roll.exchange(group, member);
        return roll;
    }

    /** Adds what {@link #keep} has stored. */
    void read(FileStore files, Path folder) throws IOException {
        try {
            if (files.exists(folder.resolve(NAME))) {
                merge(TextFile.read(files, folder.resolve(NAME)));
            }
        } catch (DamagedException damaged) {
            LOG.warn("{} is damaged, and is written again: {}", folder.resolve(NAME), damaged.getMessage());
        }
    }

    void keep(FileStore files, Path folder) throws IOException {
        TextFile.write(files, folder, NAME, TITLE + print());
    }

    /** Afterwards both know what either of them knew. */
    void exchange(Group group, String member) throws IOException {
        merge(group.consult(member, QUESTION + print()));
    }

    /** Exchanges the indexes with all other members that answer, at the same time. */
    void exchangeWithOthers(Group group, String self) {
        group.askOthers(self, other -> exchange(group, other.name()));
    }

    synchronized String print() {
        return indexes.entrySet().stream()
                .map(each -> each.getKey() + " " + each.getValue() + "\n")
                .collect(Collectors.joining());
    }

    /** Adds the lines of {@link #print}, and ignores others. */
    void merge(String text) {
        Matcher line = LINE.matcher(text);
        while (line.find()) {
            note(line.group(1), Long.parseLong(line.group(2)));
        }
    }

    private synchronized void note(String subject, long index) {
        indexes.merge(subject, index, Math::max);
        if (indexes.size() > LINES_MAX) {
            indexes.remove(Collections.min(indexes.entrySet(), Map.Entry.comparingByValue())
                    .getKey());
        }
    }

    /** A member has said that its disk has the entries up to this one, and that they are committed. */
    void confirms(String member, long index) {
        if (index >= 0) {
            note(CONFIRMED + member, index);
        }
    }

    /** The last entry that a member is known to have acknowledged; -1 for none. */
    synchronized long confirmed(String member) {
        return indexes.getOrDefault(CONFIRMED + member, -1L);
    }

    /** A spare replaces a member now. */
    synchronized void replace(String member) {
        note(REPLACED + member, highest());
    }

    /** An administrator removes a member now. An earlier attempt of a spare to replace it does not count any more. */
    synchronized void remove(String member) {
        note(REMOVED + member, highest());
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
        return replaced >= confirmed(member) && replaced > indexes.getOrDefault(REMOVED + member, -1L);
    }
}
