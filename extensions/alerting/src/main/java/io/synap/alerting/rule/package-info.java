/**
 * Alert rules: conditions on the logs of a project, which the server that accepts writes evaluates. Start at
 * {@link io.synap.alerting.rule.AlertService}. What is sent, and where, is in {@code notification}.
 */
@NullMarked
package io.synap.alerting.rule;

import org.jspecify.annotations.NullMarked;
