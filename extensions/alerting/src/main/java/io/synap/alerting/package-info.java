/** The alerting extension. Start at {@link io.synap.alerting.AlertingExtension}. */
@NullMarked
package io.synap.alerting;

import org.jspecify.annotations.NullMarked;
