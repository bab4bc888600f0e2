package io.synap.alerting.notification;

import java.util.List;

/**
 * Where notifications may go. Immutable.
 *
 * @param hosts that webhooks may call
 * @param recipients addresses, and domains as {@code *@example.com}
 * @param mail whether there is an SMTP server
 */
public record NotificationSettings(List<String> hosts, List<String> recipients, boolean mail) {}
