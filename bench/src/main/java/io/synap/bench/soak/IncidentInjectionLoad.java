package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * An ordinary load with injected incidents. The alert of its rule must fire once in each incident and end once, and
 * must not fire between them. Thread-safe, for one runner.
 */
final class IncidentInjectionLoad implements SoakLoad {
    /** With a kill every four minutes, every third incident begins two seconds before the leader is killed. */
    static final Duration FIRST = Duration.ofSeconds(78);

    static final Duration EVERY = Duration.ofSeconds(160);

    /** A rule on requests covers up to two minutes. */
    private static final Duration ALERT_MAX = Duration.ofMinutes(2);

    private enum State {
        QUIET,
        PLANTED,
        FIRING
    }

    private final String rule;
    private final SoakLoad ordinary;
    private final SoakLoad burst;
    private final InstantSource clock;
    private final SoakFindings findings;
    private final Instant lastStart;

    private Instant due;
    private Instant injectedAt;
    private boolean acknowledged = true;
    private State state = State.QUIET;

    /** @param burst one step of it makes the rule fire */
    IncidentInjectionLoad(
            String rule,
            SoakLoad ordinary,
            SoakLoad burst,
            Duration length,
            InstantSource clock,
            SoakFindings findings) {
        this.rule = rule;
        this.ordinary = ordinary;
        this.burst = burst;
        this.clock = clock;
        this.findings = findings;
        injectedAt = clock.instant();
        due = injectedAt.plus(FIRST);
        lastStart = injectedAt.plus(length).minus(ALERT_MAX);
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (needsBurst()) {
            burst.step();
            markInjected();
        }
        ordinary.step();
    }

    /** A burst without an answer is sent again, unless its alert shows that it has arrived. */
    private synchronized boolean needsBurst() {
        Instant now = clock.instant();
        if (acknowledged && now.isAfter(injectedAt.plus(ALERT_MAX).plus(DeliveryCheckedLoad.PATIENCE))) {
            giveUp();
        }
        if (state == State.QUIET && !now.isBefore(due) && now.isBefore(lastStart)) {
            state = State.PLANTED;
            acknowledged = false;
            injectedAt = now;
            due = due.plus(EVERY);
        }
        return !acknowledged;
    }

    private synchronized void markInjected() {
        acknowledged = true;
    }

    /** To be called once for each id of a notification, in their order. */
    synchronized void notified(boolean firing) {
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
        giveUp();
        ordinary.finish();
    }

    private synchronized boolean isQuiet() {
        return state == State.QUIET;
    }

    private synchronized void giveUp() {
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
