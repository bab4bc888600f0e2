package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * Tests an alert rule during a soak test. It runs a background load, and periodically injects an incident: a burst of
 * load that triggers the rule. The alert must fire and resolve exactly once per incident, and must not fire between
 * incidents.
 *
 * <p>The state goes from QUIET to PLANTED (injected, alert awaited), to FIRING, and back to QUIET. Thread-safe, for one
 * runner.
 */
final class IncidentInjectionLoad implements SoakLoad {
    /**
     * Incidents start at 78 s, 238 s, 398 s and so on. If the test kills a server every 240 s, every third incident
     * starts two seconds before a kill, which tests alerting across a failover.
     */
    static final Duration FIRST_INCIDENT_DELAY = Duration.ofSeconds(78);

    static final Duration INCIDENT_INTERVAL = Duration.ofSeconds(160);

    /** The longest expected alert duration: a rule on requests looks back up to two minutes. */
    private static final Duration ALERT_MAX = Duration.ofMinutes(2);

    private enum State {
        QUIET,
        PLANTED,
        FIRING
    }

    private final String rule;
    private final SoakLoad background;
    private final SoakLoad burst;
    private final InstantSource clock;
    private final SoakFindings findings;

    /** No incident starts after this time, so that its alert can resolve before the run ends. */
    private final Instant lastStart;

    private Instant nextIncidentAt;
    private Instant injectedAt;
    private boolean burstAcknowledged = true;
    private State state = State.QUIET;

    /**
     * Creates the load.
     *
     * @param burst a load that triggers the rule with a single step
     */
    IncidentInjectionLoad(
            String rule,
            SoakLoad background,
            SoakLoad burst,
            Duration length,
            InstantSource clock,
            SoakFindings findings) {
        this.rule = rule;
        this.background = background;
        this.burst = burst;
        this.clock = clock;
        this.findings = findings;
        injectedAt = clock.instant();
        nextIncidentAt = injectedAt.plus(FIRST_INCIDENT_DELAY);
        lastStart = injectedAt.plus(length).minus(ALERT_MAX);
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (needsBurst()) {
            burst.step();
            markInjected();
        }
        background.step();
    }

    /**
     * Starts the next incident if it is due, and reports an overdue alert. Returns whether a burst must be sent: it is
     * repeated until it is acknowledged or its alert fires.
     */
    private synchronized boolean needsBurst() {
        Instant now = clock.instant();
        if (burstAcknowledged && now.isAfter(injectedAt.plus(ALERT_MAX).plus(DeliveryCheckedLoad.DELIVERY_TIMEOUT))) {
            failIfUnresolved();
        }
        if (state == State.QUIET && !now.isBefore(nextIncidentAt) && now.isBefore(lastStart)) {
            state = State.PLANTED;
            burstAcknowledged = false;
            injectedAt = now;
            nextIncidentAt = nextIncidentAt.plus(INCIDENT_INTERVAL);
        }
        return !burstAcknowledged;
    }

    private synchronized void markInjected() {
        burstAcknowledged = true;
    }

    /** Handles an alert notification. Must be called once per notification id, in order. */
    synchronized void onNotification(boolean firing) {
        if (firing && state == State.PLANTED) {
            state = State.FIRING;
            burstAcknowledged = true;
        } else if (!firing && state == State.FIRING) {
            state = State.QUIET;
            findings.add(Kind.INCIDENT);
        } else if (firing) {
            fault(state == State.QUIET ? "has fired without an incident" : "has fired twice in one incident");
        } else {
            fault("has ended without firing in an incident");
        }
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        DeliveryCheckedLoad.await(this::isQuiet);
        failIfUnresolved();
        background.finish();
    }

    private synchronized boolean isQuiet() {
        return state == State.QUIET;
    }

    private synchronized void failIfUnresolved() {
        if (state != State.QUIET) {
            fault((state == State.PLANTED ? "has not fired for" : "has not ended after") + " the incident of "
                    + injectedAt);
            state = State.QUIET;
        }
    }

    private void fault(String text) {
        findings.fault(Kind.ERROR, "the alert " + rule + " " + text);
    }
}
