/**
 * Alert rules: conditions on the logs of a project, which the server that accepts writes evaluates. Start at
 * {@link io.synap.analysis.alert.AlertService}. What is sent, and where, is in {@code notification}.
 */
@NullMarked
package io.synap.analysis.alert;

import org.jspecify.annotations.NullMarked;
