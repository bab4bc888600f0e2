/**
 * What follows when a condition holds, whatever the condition is: {@link io.synap.analysis.notification.AlertStateTracker} decides
 * what is sent, and {@link io.synap.analysis.notification.NotificationDispatcher} delivers it.
 */
@NullMarked
package io.synap.analysis.notification;

import org.jspecify.annotations.NullMarked;
