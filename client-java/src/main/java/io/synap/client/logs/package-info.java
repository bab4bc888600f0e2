/**
 * Log analysis: projects, records, patterns, analyses and explanations. Start with {@link io.synap.client.logs.Logs}.
 */
@NullMarked
package io.synap.client.logs;

import org.jspecify.annotations.NullMarked;
