package io.synap.alerting.notification;

import io.synap.client.room.NewEvent;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/** Makes one attempt to deliver a notification, if the settings allow its destination. Thread-safe. */
final class NotificationSender {
    /** For a name, and again for the answer. */
    static final Duration WAIT_MAX = Duration.ofSeconds(15);

    /** Without quotes, comments and blanks, so it is safe in a header and in a command of SMTP. */
    private static final Pattern ADDRESS = Pattern.compile("[A-Za-z0-9._+=-]{1,64}@[A-Za-z0-9.-]{1,189}");

    /** It becomes a part of mail and HTTP headers. */
    private static final Pattern ID = Pattern.compile("[\\w-]{1,64}");

    private final BiConsumer<String, NewEvent<byte[]>> rooms;
    private final NotificationSettings settings;
    private final WebhookClient webhooks;
    private final HttpAndMailTransport outboundTransport;

    /** @param rooms publishes an event to a room */
    NotificationSender(
            BiConsumer<String, NewEvent<byte[]>> rooms,
            NotificationSettings settings,
            HttpAndMailTransport outboundTransport,
            Clock clock) {
        this.rooms = rooms;
        this.settings = settings;
        this.webhooks = new WebhookClient(
                new AllowedHosts("logs.webhook_hosts", settings.hosts(), ErrorCode.CHANNEL_REFUSED),
                outboundTransport,
                clock);
        this.outboundTransport = outboundTransport;
    }

    /** @throws SynapException CHANNEL_REFUSED, INVALID_ARGUMENT */
    void check(NotificationChannel channel) {
        switch (channel.type()) {
            case NotificationChannel.ROOM -> {
                if (channel.room().startsWith(ReservedNames.PREFIX)) {
                    throw refused("the rooms of log analysis take no notifications");
                }
            }
            case NotificationChannel.WEBHOOK -> webhooks.check(URI.create(channel.url()));
            case NotificationChannel.EMAIL -> channel.to().forEach(this::checkRecipient);
            default -> throw ExtensionRequest.invalid("type must be room, webhook or email");
        }
    }

    private void checkRecipient(String address) {
        if (!ADDRESS.matcher(address).matches()) {
            throw ExtensionRequest.invalid("to must have plain addresses, such as ops@example.com");
        }
        if (!settings.mail()) {
            throw refused("the server sends no e-mail, because logs.smtp_host is not set");
        }
        String domain = "*" + address.substring(address.indexOf('@'));
        if (settings.recipients().stream()
                .noneMatch(each -> each.equalsIgnoreCase(address) || each.equalsIgnoreCase(domain))) {
            throw refused("logs.mail_recipients does not have " + address);
        }
    }

    /**
     * @param body a {@link AlertNotification} as JSON
     * @throws SynapException if a further attempt would be refused too
     */
    void send(NotificationChannel channel, byte[] body) throws IOException, InterruptedException {
        check(channel);
        AlertNotification notification = SnakeCaseJson.read(body, AlertNotification.class);
        if (!ID.matcher(String.valueOf(notification.id())).matches()) {
            throw refused("the id of a notification has 1 to 64 letters, digits and _-");
        }
        switch (channel.type()) {
            case NotificationChannel.WEBHOOK ->
                webhooks.post(URI.create(channel.url()), channel.secret(), notification.id(), body, WAIT_MAX);
            case NotificationChannel.EMAIL ->
                WebhookClient.await(
                        outboundTransport.mail(
                                notification.id(), channel.to(), notification.subject(), notification.text()),
                        WAIT_MAX);
            default ->
                rooms.accept(
                        channel.room(),
                        NewEvent.of(body).type(notification.type()).correlationId(notification.id()));
        }
    }

    private static SynapException refused(String message) {
        return new SynapException(ErrorCode.CHANNEL_REFUSED, message);
    }
}
