package io.synap.alerting.notification;

import java.util.List;

/**
 * The allowed destinations of notifications. Immutable.
 *
 * @param hosts the hosts that webhooks may call
 * @param recipients the allowed email addresses, and domains as {@code *@example.com}
 * @param mail whether an SMTP server is configured
 */
public record NotificationSettings(List<String> hosts, List<String> recipients, boolean mail) {}
