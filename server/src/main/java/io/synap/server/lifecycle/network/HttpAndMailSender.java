package io.synap.server.lifecycle.network;

import io.synap.extension.http.DeliveryException;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.TextEncoding;
import io.synap.server.config.LogsConfig;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.ext.mail.LoginOption;
import io.vertx.ext.mail.MailClient;
import io.vertx.ext.mail.MailConfig;
import io.vertx.ext.mail.MailMessage;
import io.vertx.ext.mail.SMTPException;
import io.vertx.ext.mail.StartTLSOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Calls webhooks and AI providers and sends e-mail, on the event loop of {@link LogSourceSockets}. Thread-safe. */
public final class HttpAndMailSender implements HttpAndMailTransport {
    private static final int SMTP_WAIT_SECONDS = 15;

    private final LogSourceSockets sourceSockets;
    private final LogsConfig config;

    /** Opens no connection. */
    public HttpAndMailSender(LogSourceSockets sourceSockets, LogsConfig config) {
        this.sourceSockets = sourceSockets;
        this.config = config;
    }

    /**
     * Resolves the host on a platform thread, because a DNS lookup cannot be interrupted and would pin a virtual
     * thread's carrier.
     */
    @Override
    public CompletableFuture<List<InetAddress>> resolve(URI url) {
        CompletableFuture<List<InetAddress>> result = new CompletableFuture<>();
        Thread.ofPlatform().name("synap-logs-resolver").daemon().start(() -> {
            try {
                result.complete(sourceSockets.resolve(url));
            } catch (IOException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<?> send(
            String method,
            URI url,
            List<InetAddress> addresses,
            Map<String, String> headers,
            byte[] body,
            Receiver receiver) {
        return sourceSockets.send(method, url, addresses, headers, body, receiver);
    }

    @Override
    public CompletableFuture<List<String>> mail(String id, List<String> to, String subject, String text) {
        MailConfig smtp;
        try {
            smtp = smtpConfig().setAllowRcptErrors(to.size() > 1).setPipelining(false);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(
                    new IOException("logs.smtp_password_file or logs.smtp_ca_file cannot be read", e));
        }
        MailMessage message = new MailMessage()
                .setFrom(config.smtpFrom())
                .setTo(to)
                .setSubject(subject)
                .setText(text)
                .addHeader("Message-ID", "<" + id + "@" + smtp.getOwnHostname() + ">")
                .addHeader("Auto-Submitted", "auto-generated");
        Vertx vertx = sourceSockets.vertx();
        CompletableFuture<List<String>> result = new CompletableFuture<>();
        vertx.runOnContext(_ -> {
            // A client for each message, because only closing a client ends its connection.
            MailClient client = MailClient.create(vertx, smtp);
            var _ = result.whenComplete((sent, failure) -> client.close());
            client.sendMail(message).onComplete(sent -> result.complete(sent.getRecipients()), failure -> {
                if (String.valueOf(failure.getMessage()).startsWith("no recipient addresses were accepted")) {
                    result.complete(List.of());
                } else {
                    result.completeExceptionally(mapFailure(failure, to));
                }
            });
        });
        return result;
    }

    private static Throwable mapFailure(Throwable failure, List<String> to) {
        // Only the message text distinguishes a refused recipient from a refused login or sender.
        return failure instanceof SMTPException refused
                        && String.valueOf(refused.getMessage()).startsWith("recipient address")
                ? new DeliveryException(
                        "the mail server refuses " + to.getFirst() + ": " + refused.getReplyMessage(),
                        refused.isPermanent(),
                        Duration.ZERO)
                : OutboundHttpRequest.unwrapTlsFailure(failure);
    }

    /** Builds the SMTP configuration. The files are read on each call, so that they can be replaced at runtime. */
    private MailConfig smtpConfig() throws IOException {
        // The mail client verifies the certificate's host name only if no verification algorithm is set here.
        MailConfig smtp = new MailConfig(config.smtpHost().orElseThrow(), config.smtpPort())
                .setSsl(config.smtpTls().equals("tls"))
                .setStarttls(config.smtpTls().equals("starttls") ? StartTLSOptions.REQUIRED : StartTLSOptions.DISABLED)
                .setOwnHostname(config.smtpFrom().substring(config.smtpFrom().indexOf('@') + 1))
                .setUserAgent("Synap")
                .setKeepAlive(false)
                .setConnectTimeout(SMTP_WAIT_SECONDS * 1000)
                .setIdleTimeout(SMTP_WAIT_SECONDS)
                .setLogin(config.smtpUser().isPresent() ? LoginOption.REQUIRED : LoginOption.DISABLED);
        config.smtpUser().ifPresent(smtp::setUsername);
        if (config.smtpPasswordFile().isPresent()) {
            smtp.setPassword(TextEncoding.readSecret(
                            FilePaths.of(config.smtpPasswordFile().get()))
                    .strip());
        }
        if (config.smtpCaFile().isPresent()) {
            byte[] certificates = Files.readAllBytes(Path.of(config.smtpCaFile().get()));
            smtp.setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(certificates)));
        }
        return smtp;
    }
}
