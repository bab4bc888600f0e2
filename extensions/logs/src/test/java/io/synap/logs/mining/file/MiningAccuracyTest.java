package io.synap.logs.mining.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.Loghub;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the patterns with the labels of Loghub (https://github.com/logpai/loghub). Its licence is for research, so the
 * data is not part of this project: {@code -Dsynap.loghub} names its folder.
 */
class MiningAccuracyTest {
    private static final Pattern LABEL = Pattern.compile(",(E\\d+),");

    private static Set<List<Integer>> groups(List<String> labels) {
        return new HashSet<>(IntStream.range(0, labels.size())
                .boxed()
                .collect(Collectors.groupingBy(labels::get))
                .values());
    }

    /** The share of lines whose pattern has exactly the lines of one label. */
    static double accuracy(Path log) throws IOException {
        List<String> labels = Files.readAllLines(Path.of(log + "_structured.csv")).stream()
                .skip(1)
                .map(row -> LABEL.matcher(row).results().toList().getLast().group(1))
                .toList();
        Set<List<Integer>> right = groups(FilePatternMinerTest.column(Files.readAllBytes(log), 1));
        right.retainAll(groups(labels));
        return right.stream().mapToInt(List::size).sum() / (double) labels.size();
    }

    @Test
    void lineByLineParsingAgreesWithWholeFileParsingOnLoghub() throws IOException {
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path log :
                    files.filter(each -> each.toString().endsWith("_2k.log")).toList()) {
                List<RawLogLine> lines = Files.readAllLines(log).stream()
                        .limit(600)
                        .map(RawLogLine::of)
                        .toList();
                long now = System.currentTimeMillis();
                List<ParsedLogEntry> ofFile = new LogStreamParser("").parse(lines, ZoneOffset.UTC, now);
                LogStreamParser live = new LogStreamParser("");
                long same = IntStream.range(0, lines.size())
                        .filter(i -> live.parse(List.of(lines.get(i)), ZoneOffset.UTC, now)
                                .contains(ofFile.get(i)))
                        .count();
                assertThat(same).as(log.toString()).isGreaterThan(590);
                assertThat(ofFile).as(log.toString()).allMatch(entry -> entry.timeNanos() > 0);
            }
        }
    }

    @Test
    void meanGroupingAccuracyOnLoghubExceeds94Percent() throws IOException {
        Map<String, Double> bySet = new TreeMap<>();
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path log :
                    files.filter(each -> each.toString().endsWith("_2k.log")).toList()) {
                bySet.put(log.getFileName().toString(), accuracy(log));
            }
        }
        System.out.println("grouping accuracy: " + bySet);
        // The labels of Linux take values for constants, such as user=root and user=guest.
        assertThat(bySet)
                .isNotEmpty()
                .allSatisfy((set, accuracy) ->
                        assertThat(accuracy).as(set).isGreaterThan(set.startsWith("Linux") ? 0.65 : 0.9));
        assertThat(bySet.values().stream().mapToDouble(each -> each).average().orElseThrow())
                .isGreaterThan(0.94);
    }
}
