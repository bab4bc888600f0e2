package io.synap.extension.http;

import io.synap.extension.command.ExtensionRequest;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Sends webhooks to allowlisted hosts. Thread-safe. */
public final class WebhookClient {
    private static final int URL_CHARS_MAX = 2000;

    private final AllowedHosts hosts;
    private final HttpAndMailTransport outboundTransport;
    private final Clock clock;

    public WebhookClient(AllowedHosts hosts, HttpAndMailTransport outboundTransport, Clock clock) {
        this.hosts = hosts;
        this.outboundTransport = outboundTransport;
        this.clock = clock;
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public static String parseUrl(String text) {
        return Optional.of(text)
                .filter(candidate -> candidate.length() <= URL_CHARS_MAX)
                .flatMap(AllowedHosts::parseUrl)
                .orElseThrow(() -> ExtensionRequest.invalid(
                        "url must be like http://host:port/path or https://host/path, without a"
                                + " user, and have at most " + URL_CHARS_MAX + " characters"));
    }

    /** Masks the path and query, where many services put their token. */
    public static String redactUrl(String url) {
        return url.replaceFirst("^(\\w+://[^/?#]*)[/?#].*", "$1/***");
    }

    /** @throws SynapException if the host is not allowed */
    public void check(URI url) {
        hosts.check(url);
    }

    /**
     * Sends a signed request with {@link #send} and returns its 2xx status.
     *
     * @throws DeliveryException for any other status. It is permanent for 410 and with {@code Synap-No-Retry: true}
     */
    public int post(URI url, String secret, String id, byte[] body, Duration timeout)
            throws IOException, InterruptedException {
        WebhookResponse response = send(
                url,
                WebhookSignature.headers(secret, id, clock.instant().getEpochSecond(), body),
                body,
                List.of(secret),
                timeout);
        if (response.status() / 100 != 2) {
            boolean isPermanent = response.status() == HttpURLConnection.HTTP_GONE
                    || response.header("synap-no-retry").equalsIgnoreCase("true");
            throw response.toException(isPermanent, response.retryAfter());
        }
        return response.status();
    }

    /**
     * Sends a POST and returns the response, whatever its status.
     *
     * @param secrets values to mask in the response, in addition to the URL's path and query
     * @param timeout applies separately to DNS resolution and to the response
     * @throws SynapException if the host or its address is not allowed
     */
    public WebhookResponse send(
            URI url, Map<String, String> headers, byte[] body, List<String> secrets, Duration timeout)
            throws IOException, InterruptedException {
        check(url);
        List<InetAddress> addresses = hosts.allowedAddresses(url, await(outboundTransport.resolve(url), timeout));
        Stream<String> urlSecrets = Stream.of(url.getRawPath(), url.getPath(), url.getRawQuery(), url.getQuery())
                .filter(Objects::nonNull);
        WebhookResponse response =
                new WebhookResponse(Stream.concat(secrets.stream(), urlSecrets).toList(), clock);
        CompletableFuture<?> sent = outboundTransport.send("POST", url, addresses, headers, body, response);
        var _ = sent.whenComplete((_, failure) -> {
            if (failure != null) {
                response.status.completeExceptionally(failure);
            }
            response.bodyComplete.complete(true);
        });
        try {
            var _ = await(response.status, timeout);
            var _ = response.bodyComplete.join();
            return response;
        } finally {
            sent.cancel(true);
        }
    }

    public static <T> T await(CompletableFuture<T> result, Duration timeout) throws IOException, InterruptedException {
        try {
            return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            String time = timeout.toMillisPart() == 0 ? timeout.toSeconds() + " s" : timeout.toMillis() + " ms";
            throw new IOException("no answer within " + time, e);
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (cause instanceof DeliveryException refused) {
                throw refused;
            }
            throw new IOException(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), e);
        } finally {
            result.cancel(true);
        }
    }
}
