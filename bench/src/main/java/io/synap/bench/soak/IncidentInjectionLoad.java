package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A background load with injected incidents. The rule's alert must fire and resolve exactly once per incident, and must
 * not fire between incidents. Thread-safe, for one runner.
 */
final class IncidentInjectionLoad implements SoakLoad {
    /** With a kill every four minutes, every third incident begins two seconds before the leader is killed. */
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
    private final Instant lastStart;

    private Instant due;
    private Instant injectedAt;
    private boolean acknowledged = true;
    private State state = State.QUIET;

    /** Creates the load. @param burst a load that triggers the rule with a single step */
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
        due = injectedAt.plus(FIRST_INCIDENT_DELAY);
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

    /** An unacknowledged burst is resent, unless its alert has already fired. */
    private synchronized boolean needsBurst() {
        Instant now = clock.instant();
        if (acknowledged && now.isAfter(injectedAt.plus(ALERT_MAX).plus(DeliveryCheckedLoad.DELIVERY_TIMEOUT))) {
            failIfUnresolved();
        }
        if (state == State.QUIET && !now.isBefore(due) && now.isBefore(lastStart)) {
            state = State.PLANTED;
            acknowledged = false;
            injectedAt = now;
            due = due.plus(INCIDENT_INTERVAL);
        }
        return !acknowledged;
    }

    private synchronized void markInjected() {
        acknowledged = true;
    }

    /** Handles an alert notification. Must be called once per notification id, in order. */
    synchronized void onNotification(boolean firing) {
        if (firing && state == State.PLANTED) {
            state = State.FIRING;
            acknowledged = true;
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
