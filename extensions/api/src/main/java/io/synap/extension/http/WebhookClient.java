package io.synap.extension.http;

import io.synap.extension.command.ExtensionRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends signed requests to the hosts that one setting allows. Thread-safe. */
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
    public static String url(String text) {
        return Optional.of(text)
                .filter(each -> each.length() <= URL_CHARS_MAX)
                .flatMap(AllowedHosts::url)
                .orElseThrow(() -> ExtensionRequest.invalid(
                        "url must be like http://host:port/path or https://host/path, without a"
                                + " user, and have at most " + URL_CHARS_MAX + " characters"));
    }

    /** Without path and query, because many services have their token there. */
    public static String shown(String url) {
        return url.replaceFirst("^(\\w+://[^/?#]*)[/?#].*", "$1/***");
    }

    /** @throws SynapException if the host is not allowed */
    public void check(URI url) {
        hosts.check(url);
    }

    /**
     * Returns the status of a successful answer.
     *
     * @param wait for the name, and again for the answer
     * @throws SynapException if the host or its address is not allowed
     */
    public int post(URI url, String secret, String id, byte[] body, Duration wait)
            throws IOException, InterruptedException {
        check(url);
        InetAddress address = hosts.address(url, await(outboundTransport.resolve(url.getHost()), wait));
        Map<String, String> headers =
                WebhookSignature.headers(secret, id, clock.instant().getEpochSecond(), body);
        int status = await(outboundTransport.post(url, address, headers, body), wait);
        if (status / 100 != 2) {
            throw new IOException(
                    "the receiver has answered " + status + (status / 100 == 3 ? "; redirects are not followed" : ""));
        }
        return status;
    }

    public static <T> T await(CompletableFuture<T> result, Duration wait) throws IOException, InterruptedException {
        try {
            return result.get(wait.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            String time = wait.toMillisPart() == 0 ? wait.toSeconds() + " s" : wait.toMillis() + " ms";
            throw new IOException("no answer within " + time, late);
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            throw new IOException(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), failed);
        } finally {
            result.cancel(true);
        }
    }
}
