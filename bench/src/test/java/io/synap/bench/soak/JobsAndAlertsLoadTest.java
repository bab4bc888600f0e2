package io.synap.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobsAndAlertsLoadTest {
    private final SoakFindings findings = new SoakFindings(_ -> {});
    private final ArrayDeque<IOException> failures = new ArrayDeque<>();
    private Instant now = Instant.EPOCH.plusSeconds(60);
    private int bursts;

    @Test
    void soakRunFailsIfAScheduledJobRunsTwiceOrIsSkipped() {
        ScheduleTickVerifier ticks = new ScheduleTickVerifier(now, () -> now, findings);
        ticks.received("tick@1970-01-01T00:01:00Z", 1);
        ticks.received("tick@1970-01-01T00:01:00Z", 1);
        ticks.received("tick@1970-01-01T00:01:02Z", 2);
        ticks.received("tick@1970-01-01T00:01:02Z", 3);
        now = now.plus(DeliveryCheckedLoad.DELIVERY_TIMEOUT).plusSeconds(3);
        ticks.step();

        assertThat(findings.faults())
                .containsExactly(
                        "schedule: tick@1970-01-01T00:01:02Z was published twice",
                        "schedule: tick@1970-01-01T00:01:01Z has not run");
        assertThat(findings.count(Kind.TICK)).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"39, 1, 0", "40, 0, 0", "80, 0, 0", "81, 0, 1"})
    void soakRunFailsIfServerCountsFewerRequestsThanItAckedOrMoreThanWereSent(long counted, long lost, long errors)
            throws Exception {
        ApiMonitoringLoad monitoringLoad = new ApiMonitoringLoad(_ -> answer(), (_, _) -> counted, () -> now, findings);
        monitoringLoad.step();
        failures.addAll(List.of(new IOException("no answer"), new ConnectException()));
        assertThatIOException().isThrownBy(monitoringLoad::step);
        assertThatIOException().isThrownBy(monitoringLoad::step);
        now = now.plusSeconds(180);
        monitoringLoad.step();

        assertThat(findings.count(Kind.LOST)).isEqualTo(lost);
        assertThat(findings.count(Kind.ERROR)).isEqualTo(errors);
        assertThat(findings.count(Kind.REQUEST)).isEqualTo(lost + errors == 0 ? ApiMonitoringLoad.BATCH : 0);
    }

    @Test
    void injectingAnIncidentIsRetriedUntilTheServerAcknowledgesIt() throws Exception {
        IncidentInjectionLoad incidents = incidents(Duration.ofMinutes(5));
        incidents.step();
        failures.add(new IOException("no answer"));
        assertThatIOException().isThrownBy(() -> stepAfter(incidents, IncidentInjectionLoad.FIRST_INCIDENT_DELAY));
        incidents.step();
        incidents.step();
        incidents.onNotification(true);
        incidents.onNotification(false);
        stepAfter(incidents, IncidentInjectionLoad.INCIDENT_INTERVAL);
        incidents.finish();

        assertThat(bursts).isEqualTo(2);
        assertThat(findings.faults()).isEmpty();
        assertThat(findings.count(Kind.INCIDENT)).isEqualTo(1);
    }

    @Test
    void soakRunFailsIfAlertFiresTwiceOrWithoutAnInjectedIncident() throws Exception {
        IncidentInjectionLoad incidents = incidents(Duration.ofHours(1));
        incidents.onNotification(true);
        incidents.onNotification(false);
        stepAfter(incidents, IncidentInjectionLoad.FIRST_INCIDENT_DELAY);
        incidents.onNotification(true);
        incidents.onNotification(true);

        assertThat(findings.faults())
                .containsExactly(
                        "the alert errors has fired without an incident",
                        "the alert errors has ended without firing in an incident",
                        "the alert errors has fired twice in one incident");
    }

    @Test
    void soakRunFailsIfAlertForInjectedIncidentNeverFiresOrNeverResolves() throws Exception {
        IncidentInjectionLoad incidents = incidents(Duration.ofHours(1));
        stepAfter(incidents, IncidentInjectionLoad.FIRST_INCIDENT_DELAY);
        stepAfter(incidents, Duration.ofMinutes(4));
        incidents.onNotification(true);
        stepAfter(incidents, Duration.ofMinutes(4));

        assertThat(findings.faults())
                .containsExactly(
                        "the alert errors has not fired for the incident of 1970-01-01T00:02:18Z",
                        "the alert errors has not ended after the incident of 1970-01-01T00:06:18Z");
    }

    private IncidentInjectionLoad incidents(Duration length) {
        SoakLoad burst = () -> {
            bursts++;
            answer();
        };
        return new IncidentInjectionLoad("errors", () -> {}, burst, length, () -> now, findings);
    }

    private void stepAfter(SoakLoad load, Duration time) throws IOException, InterruptedException {
        now = now.plus(time);
        load.step();
    }

    private void answer() throws IOException {
        if (!failures.isEmpty()) {
            throw failures.removeFirst();
        }
    }
}
