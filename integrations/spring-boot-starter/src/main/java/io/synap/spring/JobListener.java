package io.synap.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method the worker of a job type, and declares that type at each start. The method has no parameter, or
 * the payload, or a {@link io.synap.client.job.Job} of it. Its return value is the job's result. Exceptions have the same
 * effects as in a {@link QueueListener}, and cancelling the job interrupts the method.
 *
 * <p>All attributes accept property placeholders. If a setting of the type or the schedule is empty, the server's setting
 * stays.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface JobListener {
    /** A hash tag at its start, as in <code>{shop}mail</code>, places the jobs in the shard of that tag. */
    String type();

    /** The number of concurrent calls of the method. */
    String concurrency() default "1";

    /** The number of jobs that the listener holds, including those in calls. Default: the concurrency. */
    String prefetch() default "";

    /** The number of failed attempts that make a dead letter. */
    String attemptsMax() default "";

    /** The first retry backoff, such as {@code 500ms}. It doubles with each attempt. */
    String backoff() default "";

    /** The number of jobs that all workers together may hold; 0 for no limit. */
    String inFlightMax() default "";

    /** The number of jobs with the same fairness key that all workers together may hold; 0 for no limit. */
    String fairnessInFlightMax() default "";

    /** The minimum time for which the key of a job starts no other job, such as {@code 1h}. */
    String dedupWindow() default "";

    /** The number of deliveries to all workers in each {@link #ratePeriod}; 0 for no limit. */
    String rateMax() default "";

    /** The period of {@link #rateMax}, such as {@code 1m}. A type starts with one second. */
    String ratePeriod() default "";

    /**
     * A cron expression, or an interval such as <code>@every 90s</code>. It declares a schedule whose jobs have an empty
     * object as their payload. Its id is the type's name; for the type <code>{shop}mail</code> it is {@code shop.mail}. Each
     * tick starts one job, however many instances of the application run.
     */
    String cron() default "";

    /** The time zone of {@link #cron}, such as {@code Europe/Berlin}. A schedule starts with UTC. */
    String zone() default "";

    /** With {@code skip}, a tick starts no job while the previous one has not ended. A schedule starts with {@code allow}. */
    String overlap() default "";
}
