package io.synap.server.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a record component as a setting. The component's name in snake_case is the setting's name, and its type
 * determines the allowed values:
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
@interface Setting {
    /** The default, as written in the file. */
    String value();

    /** The setting's name, if it is not that of the component. */
    String name() default "";

    /** The minimum and maximum number or size, as {@code minimum..maximum}. */
    String range() default "";

    /** The regular expression that a text, or each text of a list, must match. */
    String pattern() default "(?s).*\\S.*";

    /** Describes in words what {@link #pattern} allows. */
    String form() default "a text, not blank";

    /** Whether it can be changed while the server runs, see {@link LiveSettings}. */
    boolean live() default false;

    /** Whether a runtime change is replicated to the whole cluster, because clients can observe the setting. */
    boolean replicated() default false;

    /** A description in one line. */
    String about();
}
