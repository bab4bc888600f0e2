package io.synap.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method a queue worker. The method is {@code void}, and its parameter is the payload or a
 * {@link io.synap.client.queue.Delivery} of it. Returning acknowledges the message, an exception retries it, and a
 * {@link io.synap.client.work.PermanentFailureException} dead-letters it. A
 * {@link io.synap.client.work.PostponeException} delays it without using an attempt. All attributes accept property
 * placeholders.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface QueueListener {
    String queue();

    /** The number of concurrent calls of the method. */
    String concurrency() default "1";

    /** The number of messages that the listener holds, including those in calls. Default: 4 per call, and at least 32. */
    String prefetch() default "";

    /** The number of failed deliveries that make a dead letter. If it is empty, the server's setting stays. */
    String maxDeliveries() default "";

    /** The first retry backoff, such as {@code 500ms}. It requires {@link #backoffMax}. */
    String backoffMin() default "";

    /** The longest retry backoff. If both limits are empty, the server's settings stay. */
    String backoffMax() default "";

    /** The number of messages that all consumers together may hold; 0 for no limit. If it is empty, the setting stays. */
    String inFlightMax() default "";

    /** The number of messages with the same fairness key that all consumers together may hold; 0 for no limit. */
    String fairnessInFlightMax() default "";

    /** The deliveries to all consumers in each {@link #ratePeriod}; 0 for no limit. If it is empty, the setting stays. */
    String rateMax() default "";

    /** The period of {@link #rateMax}, such as {@code 1m}. A queue starts with one second. */
    String ratePeriod() default "";
}
