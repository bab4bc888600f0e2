package io.synap.logs.analysis.anomaly;

import static io.synap.logs.analysis.anomaly.SyntheticLog.DAY;
import static io.synap.logs.analysis.anomaly.SyntheticLog.HOUR;
import static io.synap.logs.analysis.anomaly.SyntheticLog.MINUTE;
import static io.synap.logs.analysis.anomaly.SyntheticLog.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.mining.pattern.PatternActivity;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RecentAnomalyDetectorTest {
    private final SyntheticLog log = new SyntheticLog(7);

    /** The kind and the pattern of each finding in the five minutes before a time. */
    private List<String> findings(long now) {
        RecentAnomalyDetector recent =
                new RecentAnomalyDetector(START + now, Duration.ofMinutes(5), AnomalySensitivity.MEDIUM);
        log.records.stream()
                .filter(each -> each.timeMillis() < START + now)
                .collect(Collectors.groupingBy(Found::patternId))
                .forEach((id, records) -> recent.addPatternActivity(activity(id, records)));
        return recent.detectAnomalies().stream()
                .map(each -> each.kind().text() + " " + each.patternId())
                .toList();
    }

    private static PatternActivity activity(String id, List<Found> records) {
        LongSummaryStatistics times =
                records.stream().mapToLong(Found::timeMillis).summaryStatistics();
        String level = records.getFirst().entry().level().text();
        return new PatternActivity(
                new PatternSummary(
                        id,
                        id,
                        null,
                        times.getCount(),
                        times.getMin(),
                        times.getMax(),
                        level,
                        Map.of(),
                        false,
                        false,
                        null,
                        null),
                records.stream()
                        .collect(Collectors.groupingBy(each -> each.timeMillis() / MINUTE, Collectors.counting()))
                        .entrySet()
                        .stream()
                        .map(each -> new PatternActivity.Span(each.getKey() * MINUTE, MINUTE, each.getValue()))
                        .toList());
    }

    @Test
    void reportsOnlyAnomaliesWithinTheRecentWindow() {
        log.usual(4 * HOUR, 2000, time -> 1).stream("failed app3", 178 * MINUTE, 179 * MINUTE, 4000, time -> 1);
        log.stream("heartbeat", 0, 170 * MINUTE, 600, time -> 1);
        log.add(177 * MINUTE, "failed to open");

        assertThat(findings(160 * MINUTE)).isEmpty();
        assertThat(findings(180 * MINUTE))
                .containsExactlyInAnyOrder("frequency failed app3", "new_pattern failed to open", "silence heartbeat");
        assertThat(findings(190 * MINUTE)).containsExactly("silence heartbeat");
    }

    @Test
    void completeStopOfLoggingIsReportedOnceRatherThanPerLogPattern() {
        log.usual(3 * HOUR, 2000, time -> 1);

        assertThat(findings(181 * MINUTE)).isEmpty();
        assertThat(findings(185 * MINUTE)).containsExactly("silence null");
    }

    @Test
    void loggingThatStopsEveryEveningIsReportedOnlyTheFirstTime() {
        log.stream("step", 0, 2 * DAY, 600, time -> Math.floor(SyntheticLog.officeHours(time)));

        assertThat(findings(18 * HOUR + 10 * MINUTE)).containsExactly("silence null");
        assertThat(findings(DAY + 18 * HOUR + 10 * MINUTE)).isEmpty();
    }

    @Test
    void logVolumeThatRisesEveryMorningIsReportedOnlyTheFirstTime() {
        log.stream("step", 0, 2 * DAY, 1200, SyntheticLog::officeHours);

        assertThat(findings(8 * HOUR + 3 * MINUTE)).containsExactly("frequency step");
        assertThat(findings(DAY + 8 * HOUR + 3 * MINUTE)).isEmpty();
    }
}
