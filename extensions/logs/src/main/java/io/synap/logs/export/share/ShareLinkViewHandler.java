package io.synap.logs.export.share;

import static io.synap.logs.descriptor.ShareLinkDescriptors.FORMAT;
import static io.synap.logs.descriptor.ShareLinkDescriptors.PASSWORD;
import static io.synap.logs.descriptor.ShareLinkDescriptors.TOKEN;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.RetryAfterException;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.export.ExportFormat;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One request for a link, from its token to the report. Confined to one thread. */
final class ShareLinkViewHandler {
    /** Shared by all link requests. */
    record Dependencies(
            LogProjectStore store,
            ShareLinkStore links,
            ShareLinkRateLimiter guard,
            SharePasswordHasher passwords,
            ReportExporter exports) {}

    /** Enough for the longest password with every character escaped. */
    private static final int BODY_BYTES_MAX = 16 * 1024;

    private static final String FIELD = "password=";
    private static final String ASK = "; ask the person who sent it for another link";

    private final Dependencies site;
    private final ExtensionRequest request;
    private final String network;

    /** For the audit log, as far as they are known. */
    private final Map<String, String> details = new HashMap<>();

    ShareLinkViewHandler(Dependencies site, ExtensionRequest request) {
        this.site = site;
        this.request = request;
        this.network = ShareLinkRateLimiter.network(request.caller().address());
    }

    ExtensionReply answer() throws IOException {
        try {
            return answer(link());
        } catch (SynapException refused) {
            audit(refused);
            throw refused;
        }
    }

    private void audit(SynapException refused) {
        if (refused.code() == ErrorCode.TOO_MANY_REQUESTS) {
            details.put("reason", "rate_limit");
        }
        if (details.containsKey("reason")) {
            site.guard().audit(request.caller(), "share.refused", details);
        }
    }

    private SynapException refusal(ErrorCode code, String reason, String message) {
        details.put("reason", reason);
        return new SynapException(code, message);
    }

    private SynapException unknown() {
        details.put("reason", "unknown");
        return ShareLinkCommands.unknownLink();
    }

    private ShareLink link() {
        ShareLinkToken token = new ShareLinkToken(request.text(TOKEN));
        ShareLink link = site.guard()
                .find(network, token.id(), () -> site.links().find(token.id()).filter(token::opens))
                .orElseThrow(this::unknown);
        details.putAll(ShareLinkCommands.details(link));
        site.guard().visit(network, link);
        requireActive(link);
        try {
            var _ = CompletedAnalysis.read(site.store(), link.project(), link.analysisId());
        } catch (SynapException failed) {
            boolean isDeleted =
                    failed.code() == ErrorCode.PROJECT_NOT_FOUND || failed.code() == ErrorCode.ANALYSIS_NOT_FOUND;
            throw isDeleted
                    ? refusal(ErrorCode.SHARE_ENDED, "deleted", "the report of this link was deleted" + ASK)
                    : failed;
        }
        return link;
    }

    private void requireActive(ShareLink link) {
        ShareLink.Status status = link.status(site.store().clock().millis());
        String end = switch (status) {
            case ACTIVE -> "";
            case EXPIRED -> "the link expired on " + ShareLinkPages.time(link.expiresMs());
            case USED_UP -> "the link was opened as often as it allows";
            case REVOKED -> "the link was revoked";
        };
        if (!end.isEmpty()) {
            throw refusal(ErrorCode.SHARE_ENDED, status.text(), end + ASK);
        }
    }

    private ExtensionReply answer(ShareLink link) throws IOException {
        if (request.has(PASSWORD)) {
            throw ExtensionRequest.invalid("a password must not be in the address; send it in the body of a POST");
        }
        ExportFormat format = format();
        boolean isPost = request.method().equals("POST");
        boolean showsForm = accepts(ExportFormat.HTML);
        if (link.hasPassword()) {
            String password = isPost ? password() : "";
            if (password.isEmpty() && showsForm) {
                return form(link, null);
            }
            try {
                check(link, password);
            } catch (SynapException refused) {
                if (!showsForm) {
                    throw refused;
                }
                audit(refused);
                return form(link, refused);
            }
        } else if (link.maxViews() != 0 && !isPost && !request.header("accept").equals(ExportFormat.JSON.media())) {
            // Programs that preview or scan links look like browsers, but they send no form, and accept more than JSON.
            return form(link, null);
        }
        return report(link, format);
    }

    private boolean accepts(ExportFormat format) {
        return request.header("accept").contains(format.media());
    }

    private ExportFormat format() {
        return switch (request.text(
                FORMAT, accepts(ExportFormat.JSON) && !accepts(ExportFormat.HTML) ? "json" : "html")) {
            case "html" -> ExportFormat.HTML;
            case "json" -> ExportFormat.JSON;
            default -> throw ExtensionRequest.invalid("format must be html or json");
        };
    }

    /** From a form or a JSON object; empty if the body has none. No message may quote the body. */
    private String password() throws IOException {
        byte[] body = request.body().readNBytes(BODY_BYTES_MAX + 1);
        if (body.length > BODY_BYTES_MAX) {
            throw ExtensionRequest.invalid("the body has at most " + BODY_BYTES_MAX + " bytes; send only the password");
        }
        String text = new String(body, StandardCharsets.UTF_8);
        try {
            return text.stripLeading().startsWith("{")
                    ? SnakeCaseJson.read(body, JsonNode.class).path("password").asText("")
                    : Stream.of(text.split("&", -1))
                            .filter(field -> field.startsWith(FIELD))
                            .map(field -> URLDecoder.decode(field.substring(FIELD.length()), StandardCharsets.UTF_8))
                            // A file with a password ends with a line break, which no password of a link contains.
                            .map(password -> password.replaceFirst("\\r?\\n\\z", ""))
                            .findFirst()
                            .orElse("");
        } catch (UncheckedIOException | IllegalArgumentException malformed) {
            throw ExtensionRequest.invalid(
                    "the body must be a JSON object or a URL-encoded form with the field password");
        }
    }

    private void check(ShareLink link, String password) {
        if (password.isEmpty()) {
            throw new SynapException(
                    ErrorCode.SHARE_PASSWORD,
                    "the link needs a password; open it in a browser, or POST the field password as a form or as JSON");
        }
        if (!site.guard()
                .tryPassword(
                        network,
                        link,
                        () -> ShareLinkCommands.await(
                                site.passwords().matches(link.passwordHash(), password, network)))) {
            throw refusal(
                    ErrorCode.SHARE_PASSWORD,
                    "wrong_password",
                    "the password is wrong; try again, or ask the person who sent the link");
        }
    }

    /** The report is complete before the view counts, and the view is on disk before the report leaves. */
    private ExtensionReply report(ShareLink link, ExportFormat format) throws IOException {
        ByteArrayOutputStream report = new ByteArrayOutputStream();
        site.exports()
                .write(
                        link.project(),
                        link.analysisId(),
                        format,
                        new ReportExporter.Options(link.redacted(), true),
                        report);
        if (request.caller().isGone()) {
            throw new IOException("the client has left");
        }
        if (!request.method().equals("HEAD")) {
            var _ = site.links()
                    .change(link.id(), present -> {
                        requireActive(present);
                        return present.viewed(site.store().clock().millis());
                    })
                    .orElseThrow(this::unknown);
            site.guard().audit(request.caller(), "share.viewed", details);
        }
        return new ExtensionReply.Bytes(
                200,
                headers(format, ReportExporter.POLICY + "; frame-ancestors 'none'"),
                ByteBuffer.wrap(report.toByteArray()));
    }

    /** @param refused the reason why the password that was sent has not opened the link */
    private static ExtensionReply form(ShareLink link, @Nullable SynapException refused) {
        Map<String, String> headers = headers(ExportFormat.HTML, ShareLinkPages.POLICY);
        if (refused instanceof RetryAfterException later) {
            headers.put("retry-after", Long.toString(later.seconds()));
        }
        String page = ShareLinkPages.form(link, refused == null ? "" : String.valueOf(refused.getMessage()));
        return new ExtensionReply.Bytes(
                refused == null ? 200 : refused.code().httpStatus(), headers, StandardCharsets.UTF_8.encode(page));
    }

    /** The server adds those that all answers of a public route have. */
    private static Map<String, String> headers(ExportFormat format, String policy) {
        return new HashMap<>(Map.of("content-type", format.contentType(), "content-security-policy", policy));
    }
}
