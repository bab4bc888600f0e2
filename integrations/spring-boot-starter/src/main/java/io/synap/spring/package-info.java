/** The starter for Spring Boot 3 and 4: a client from properties, listener methods, health and metrics. */
@NullMarked
package io.synap.spring;

import org.jspecify.annotations.NullMarked;
