package io.synap.client.job;

import io.synap.client.codec.Codec;
import io.synap.client.wire.OptionalArguments;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Locale;

/**
 * The settings of a cron schedule. Settings that are not set keep their values, or have the server's defaults in a new
 * schedule. Immutable: each method returns a changed copy.
 */
public final class ScheduleSettings {
    /** The behaviour of a tick while the schedule's previous job has not ended. */
    public enum Overlap {
        ALLOW,
        SKIP
    }

    /** Which missed ticks start a job: none, the latest, or the latest {@link #missedMax}. */
    public enum Missed {
        SKIP,
        ONE,
        ALL
    }

    private static final ScheduleSettings NONE = new ScheduleSettings(OptionalArguments.NONE);

    final OptionalArguments fields;

    private ScheduleSettings(OptionalArguments fields) {
        this.fields = fields;
    }

    public static ScheduleSettings none() {
        return NONE;
    }

    /** Sets another cron expression, for {@link Jobs#updateSchedule}. */
    public ScheduleSettings cron(String expression) {
        return new ScheduleSettings(fields.text("cron", expression));
    }

    /** The time zone of the expression. Default: UTC. */
    public ScheduleSettings timeZone(ZoneId zone) {
        return new ScheduleSettings(fields.text("time_zone", zone.getId()));
    }

    /** The payload of the jobs, as a JSON document. Default: <code>{}</code>. */
    public ScheduleSettings payload(String json) {
        return new ScheduleSettings(fields.json("payload", json));
    }

    /** The payload of the jobs. The codec must encode JSON. */
    public <P> ScheduleSettings payload(P payload, Codec<P> codec) {
        return payload(JobJson.encode(codec, payload));
    }

    /** Default: {@link Overlap#ALLOW}. */
    public ScheduleSettings overlap(Overlap policy) {
        return new ScheduleSettings(fields.text("overlap", policy.name().toLowerCase(Locale.ROOT)));
    }

    /** Delays each job by up to this time. Default: zero. */
    public ScheduleSettings jitter(Duration max) {
        return new ScheduleSettings(fields.millis("jitter_ms", max));
    }

    /** Default: {@link Missed#ONE}. */
    public ScheduleSettings missed(Missed policy) {
        return new ScheduleSettings(fields.text("missed", policy.name().toLowerCase(Locale.ROOT)));
    }

    /** The maximum number of ticks that {@link Missed#ALL} catches up with. Default: 100. */
    public ScheduleSettings missedMax(int ticks) {
        return new ScheduleSettings(fields.count("missed_max", ticks));
    }

    /** A tick that is later than this counts as missed. Default: 1 minute. */
    public ScheduleSettings lateMax(Duration max) {
        return new ScheduleSettings(fields.millis("late_ms_max", max));
    }

    public ScheduleSettings paused(boolean isPaused) {
        return new ScheduleSettings(fields.flag("paused", isPaused));
    }
}
