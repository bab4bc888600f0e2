package io.synap.alerting.notification;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class AlertStateTrackerTest {
    @Test
    void oldestResolvedAlertsAreForgottenWhenTooManyAreTracked() {
        AlertNotificationPolicy policy =
                new AlertNotificationPolicy("p", "r", "r", "info", new TreeMap<>(), List.of(), 0, 1000);
        List<AlertStateTracker.Alert> alerts = List.of();
        for (int i = 1; i <= 10; i++) {
            AlertMatch match = new AlertMatch(new TreeMap<>(Map.of("host", "h" + i)), 1, "", "");
            alerts = AlertStateTracker.step(policy, alerts, List.of(match), List.of(), i, 2)
                    .alerts();
        }

        assertThat(alerts)
                .map(alert -> alert.status() + " " + alert.finding().labels().get("host"))
                .containsExactly("firing h10", "resolved h9", "resolved h8");
    }
}
