/**
 * Notifications for any alert condition: {@link io.synap.alerting.notification.AlertStateTracker} decides
 * what is sent, and {@link io.synap.alerting.notification.NotificationDispatcher} delivers it.
 */
@NullMarked
package io.synap.alerting.notification;

import org.jspecify.annotations.NullMarked;
