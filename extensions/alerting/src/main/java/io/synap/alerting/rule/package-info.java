/**
 * Alert rules: conditions on a project's logs, evaluated by the server that accepts writes. Start at
 * {@link io.synap.alerting.rule.AlertService}. Delivery is in the {@code notification} package.
 */
@NullMarked
package io.synap.alerting.rule;

import org.jspecify.annotations.NullMarked;
