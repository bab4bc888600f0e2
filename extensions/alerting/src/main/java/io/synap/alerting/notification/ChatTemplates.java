package io.synap.alerting.notification;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.text.Plural;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Renders notifications for Slack, Discord and Teams. Log text appears only in elements without markup, so it cannot
 * inject mentions or links. Stateless.
 */
final class ChatTemplates {
    private static final int SLACK_HEADER_CHARS_MAX = 150;
    private static final int SLACK_SECTION_CHARS_MAX = 3000;

    /** The description of an embed has at most 4,096 characters. */
    private static final int DISCORD_BYTES_MAX = 3600;

    /** Teams allows 28 KB, which it counts in UTF-16 and with the card's structure. */
    private static final int TEXT_BYTES_MAX = 6000;

    private static final int RULE_CHARS_MAX = 300;
    private static final int RED = 0xD92D20;
    private static final int GREEN = 0x12B76A;

    private ChatTemplates() {}

    /**
     * Renders a Block Kit message for an incoming webhook. Slack uses the field {@code text} for push notifications.
     */
    static Map<String, Object> slack(AlertNotification notification) {
        List<Object> blocks = new ArrayList<>();
        blocks.add(slackBlock("header", escapeSlack(notification.subject()), SLACK_HEADER_CHARS_MAX));
        paragraphs(notification, ChatTemplates::escapeSlack, TEXT_BYTES_MAX)
                .forEach(text -> blocks.add(slackBlock("section", text, SLACK_SECTION_CHARS_MAX)));
        return Map.of(
                "text",
                escapeSlack(notification.subject()),
                "blocks",
                blocks,
                "mrkdwn",
                false,
                "unfurl_links",
                false,
                "unfurl_media",
                false);
    }

    private static Map<String, Object> slackBlock(String type, String escaped, int charsMax) {
        // Drop an HTML entity that the truncation has cut in half.
        String text = TextTruncation.abridge(escaped, charsMax - 1).replaceFirst("&[a-z]*…$", "…");
        return Map.of("type", type, "text", Map.of("type", "plain_text", "text", text, "emoji", false));
    }

    private static String escapeSlack(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    /** An embed with a code block. Discord has no escape for a backtick in a code block. */
    static Map<String, Object> discord(AlertNotification notification) {
        String text = String.join(
                "\n\n", paragraphs(notification, paragraph -> paragraph.replace('`', '\''), DISCORD_BYTES_MAX));
        Object embed = Map.of(
                "title",
                notification.subject(),
                "description",
                "```\n" + text + "\n```",
                "color",
                notification.data().firing() > 0 ? RED : GREEN,
                "timestamp",
                notification.timestamp());
        return Map.of("embeds", List.of(embed), "allowed_mentions", Map.of("parse", List.of()));
    }

    /** An Adaptive Card, for a workflow or a connector. A {@code TextRun} has no Markdown, unlike a {@code TextBlock}. */
    static Map<String, Object> teams(AlertNotification notification) {
        List<Object> body = new ArrayList<>();
        body.add(teamsLine(
                "Default",
                Map.of(
                        "type",
                        "TextRun",
                        "text",
                        notification.subject(),
                        "weight",
                        "Bolder",
                        "color",
                        notification.data().firing() > 0 ? "Attention" : "Good")));
        for (String paragraph : paragraphs(notification, UnaryOperator.identity(), TEXT_BYTES_MAX)) {
            List<String> lines = paragraph.lines().toList();
            for (int i = 0; i < lines.size(); i++) {
                body.add(teamsLine(i == 0 ? "Default" : "None", Map.of("type", "TextRun", "text", lines.get(i))));
            }
        }
        // The schema of a workflow's trigger requires contentUrl.
        ObjectNode attachment = SnakeCaseJson.object()
                .put("contentType", "application/vnd.microsoft.card.adaptive")
                .putNull("contentUrl");
        ObjectNode card = attachment
                .putObject("content")
                .put("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
                .put("type", "AdaptiveCard")
                .put("version", "1.2");
        card.set("body", SnakeCaseJson.tree(body));
        card.putObject("msteams").put("width", "Full");
        return Map.of("type", "message", "attachments", List.of(attachment));
    }

    private static Map<String, Object> teamsLine(String spacing, Object textRun) {
        return Map.of("type", "RichTextBlock", "spacing", spacing, "inlines", List.of(textRun));
    }

    /**
     * Returns a paragraph for each alert that fits in {@code bytesMax}, followed by the omitted counts and the rule.
     */
    private static List<String> paragraphs(AlertNotification notification, UnaryOperator<String> escape, int bytesMax) {
        AlertNotification.Data data = notification.data();
        String rule = escape.apply(TextTruncation.abridge(
                "Rule " + data.rule() + ", severity " + data.severity() + labelLine(data.labels()), RULE_CHARS_MAX));
        List<String> paragraphs = new ArrayList<>();
        int bytes = SnakeCaseJson.write(rule).length;
        for (AlertTransition alert : data.alerts()) {
            String text = escape.apply(alert.status().toUpperCase(Locale.ROOT) + ": " + alert.summary()
                    + " (started " + Instant.ofEpochSecond(alert.startedMs() / 1000) + ")" + labelLine(alert.labels())
                    + (alert.example().isEmpty() ? "" : "\nExample: " + alert.example()));
            bytes += SnakeCaseJson.write(text).length;
            if (bytes > bytesMax) {
                break;
            }
            paragraphs.add(text);
        }
        int omitted = data.alertsOmitted() + data.alerts().size() - paragraphs.size();
        if (omitted > 0) {
            paragraphs.add(Plural.of(omitted, "further alert is", "further alerts are") + " in the history.");
        }
        if (data.groupsOmitted() > 0) {
            paragraphs.add(Plural.of(data.groupsOmitted(), "further group is", "further groups are")
                    + " above the limit of the rule.");
        }
        paragraphs.add(rule);
        return paragraphs;
    }

    private static String labelLine(Map<String, String> labels) {
        return labels.isEmpty()
                ? ""
                : labels.entrySet().stream()
                        .map(label -> label.getKey() + "=" + label.getValue())
                        .collect(Collectors.joining(", ", "\n", ""));
    }
}
