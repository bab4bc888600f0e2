/**
 * What follows when a condition holds, whatever the condition is: {@link io.synap.analysis.notification.Tracker} decides
 * what is sent, and {@link io.synap.analysis.notification.Channels} delivers it.
 */
@NullMarked
package io.synap.analysis.notification;

import org.jspecify.annotations.NullMarked;
