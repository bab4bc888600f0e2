package io.synap.logs.export.share;

import static io.synap.logs.descriptor.ShareLinkDescriptors.FORMAT;
import static io.synap.logs.descriptor.ShareLinkDescriptors.PASSWORD;
import static io.synap.logs.descriptor.ShareLinkDescriptors.TOKEN;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.command.RetryAfterException;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.export.ExportFormat;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.PermissionDomain;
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

/**
 * Handles one share link request: resolves the token, checks the password and serves the report. Confined to one
 * thread.
 */
final class ShareLinkViewHandler {
    /** Shared by all link requests. */
    record Dependencies(
            LogProjectStore store,
            ShareLinkStore links,
            GrantorCheck grantors,
            ShareLinkRateLimiter rateLimiter,
            SharePasswordHasher passwordHasher,
            ReportExporter exporter) {}

    /** Enough for the longest password with every character escaped. */
    private static final int BODY_BYTES_MAX = 16 * 1024;

    private static final String PASSWORD_FIELD_PREFIX = "password=";
    private static final String SUSPENDED = "the creator of the link no longer has access to its report";
    private static final String ASK_FOR_LINK_HINT = "; ask the person who sent it for another link";

    private final Dependencies dependencies;
    private final ExtensionRequest request;

    /** The client's IP network, which is the rate limiting key. */
    private final String clientNetwork;

    /** The audit event fields collected so far. */
    private final Map<String, String> auditDetails = new HashMap<>();

    ShareLinkViewHandler(Dependencies dependencies, ExtensionRequest request) {
        this.dependencies = dependencies;
        this.request = request;
        this.clientNetwork = ShareLinkRateLimiter.network(request.caller().address());
    }

    ExtensionReply handle() throws IOException {
        try {
            ShareLink link = rateLimitAndRequireActiveLink();
            return authorizeAndServe(link, readAnalysis(link));
        } catch (SynapException e) {
            auditRefusal(e);
            throw e;
        }
    }

    private void auditRefusal(SynapException error) {
        if (error.code() == ErrorCode.TOO_MANY_REQUESTS) {
            auditDetails.put("reason", "rate_limit");
        }
        if (auditDetails.containsKey("reason")) {
            dependencies.rateLimiter().audit(request.caller(), "share.refused", auditDetails);
        }
    }

    /** Returns the exception to throw, and records the reason for the audit log. */
    private SynapException recordRefusal(ErrorCode code, String reason, String message) {
        auditDetails.put("reason", reason);
        return new SynapException(code, message);
    }

    private SynapException recordUnknownLinkRefusal() {
        auditDetails.put("reason", "unknown");
        return ShareLinkCommands.unknownLink();
    }

    private ShareLink rateLimitAndRequireActiveLink() {
        ShareLinkToken token = new ShareLinkToken(request.text(TOKEN));
        ShareLink link = dependencies
                .rateLimiter()
                .find(
                        clientNetwork,
                        token.id(),
                        () -> dependencies.links().find(token.id()).filter(token::matches))
                .orElseThrow(this::recordUnknownLinkRefusal);
        auditDetails.putAll(ShareLinkCommands.auditDetails(link));
        dependencies.rateLimiter().chargeVisit(clientNetwork, link);
        requireActive(link);
        return link;
    }

    private CompletedAnalysis readAnalysis(ShareLink link) {
        try {
            return CompletedAnalysis.read(
                    dependencies.store(),
                    link.project(),
                    link.analysisId(),
                    room -> dependencies.grantors().mayRead(link.creator(), PermissionDomain.STREAM, room));
        } catch (SynapException e) {
            if (e.code() == ErrorCode.NO_PERMISSION) {
                throw recordRefusal(
                        ErrorCode.SHARE_ENDED, ShareLink.Status.SUSPENDED.text(), SUSPENDED + ASK_FOR_LINK_HINT);
            }
            boolean isDeleted = e.code() == ErrorCode.PROJECT_NOT_FOUND || e.code() == ErrorCode.ANALYSIS_NOT_FOUND;
            throw isDeleted
                    ? recordRefusal(
                            ErrorCode.SHARE_ENDED, "deleted", "the report of this link was deleted" + ASK_FOR_LINK_HINT)
                    : e;
        }
    }

    private void requireActive(ShareLink link) {
        ShareLink.Status status = link.status(dependencies.store().clock().millis(), dependencies.grantors());
        String inactiveReason = switch (status) {
            case ACTIVE -> "";
            case SUSPENDED -> SUSPENDED;
            case EXPIRED -> "the link expired on " + ShareLinkPages.formatTime(link.expiresMs());
            case USED_UP -> "the link has reached its view limit";
            case REVOKED -> "the link was revoked";
        };
        if (!inactiveReason.isEmpty()) {
            throw recordRefusal(ErrorCode.SHARE_ENDED, status.text(), inactiveReason + ASK_FOR_LINK_HINT);
        }
    }

    private ExtensionReply authorizeAndServe(ShareLink link, CompletedAnalysis analysis) throws IOException {
        if (request.has(PASSWORD)) {
            throw ExtensionRequest.invalid("a password must not be in the URL; send it in the body of a POST");
        }
        ExportFormat format = negotiateFormat();
        boolean isPost = request.method().equals("POST");
        boolean showsForm = accepts(ExportFormat.HTML);
        if (link.hasPassword()) {
            String password = isPost ? readPassword() : "";
            if (password.isEmpty() && showsForm) {
                return formResponse(link, null);
            }
            try {
                checkPassword(link, password);
            } catch (SynapException e) {
                if (!showsForm) {
                    throw e;
                }
                auditRefusal(e);
                return formResponse(link, e);
            }
        } else if (link.maxViews() != 0 && !isPost && !request.header("accept").equals(ExportFormat.JSON.mediaType())) {
            // Link previewers and scanners must not use up a view. They look like browsers, but they submit no form and
            // accept more than JSON.
            return formResponse(link, null);
        }
        return countViewAndServeReport(link, analysis, format);
    }

    private boolean accepts(ExportFormat format) {
        return request.header("accept").contains(format.mediaType());
    }

    private ExportFormat negotiateFormat() {
        return switch (request.text(
                FORMAT, accepts(ExportFormat.JSON) && !accepts(ExportFormat.HTML) ? "json" : "html")) {
            case "html" -> ExportFormat.HTML;
            case "json" -> ExportFormat.JSON;
            default -> throw ExtensionRequest.invalid("format must be html or json");
        };
    }

    /** Reads the password from a form or JSON body; empty if it is absent. Error messages must not quote the body. */
    private String readPassword() throws IOException {
        byte[] body = request.body().readNBytes(BODY_BYTES_MAX + 1);
        if (body.length > BODY_BYTES_MAX) {
            throw ExtensionRequest.invalid("the body has at most " + BODY_BYTES_MAX + " bytes; send only the password");
        }
        String text = new String(body, StandardCharsets.UTF_8);
        try {
            return text.stripLeading().startsWith("{")
                    ? SnakeCaseJson.read(body, JsonNode.class).path("password").asText("")
                    : Stream.of(text.split("&", -1))
                            .filter(field -> field.startsWith(PASSWORD_FIELD_PREFIX))
                            .map(field -> URLDecoder.decode(
                                    field.substring(PASSWORD_FIELD_PREFIX.length()), StandardCharsets.UTF_8))
                            // Strip the trailing newline of a password file. Link passwords never contain one.
                            .map(password -> password.replaceFirst("\\r?\\n\\z", ""))
                            .findFirst()
                            .orElse("");
        } catch (UncheckedIOException | IllegalArgumentException e) {
            throw ExtensionRequest.invalid(
                    "the body must be a JSON object or a URL-encoded form with the field password");
        }
    }

    private void checkPassword(ShareLink link, String password) {
        if (password.isEmpty()) {
            throw new SynapException(
                    ErrorCode.SHARE_PASSWORD,
                    "the link needs a password; open it in a browser, or POST the field password as a form or as JSON");
        }
        if (!dependencies
                .rateLimiter()
                .tryPassword(
                        clientNetwork,
                        link,
                        () -> ShareLinkCommands.await(
                                dependencies.passwordHasher().matches(link.passwordHash(), password, clientNetwork)))) {
            throw recordRefusal(
                    ErrorCode.SHARE_PASSWORD,
                    "wrong_password",
                    "the password is wrong; try again, or ask the person who sent the link");
        }
    }

    /** Renders the report, then durably counts the view, and only then sends the report. */
    private ExtensionReply countViewAndServeReport(ShareLink link, CompletedAnalysis analysis, ExportFormat format)
            throws IOException {
        ByteArrayOutputStream report = new ByteArrayOutputStream();
        dependencies
                .exporter()
                .write(analysis, format, new ReportExporter.Options(link.redacted(), /* shared= */ true), report);
        if (request.caller().isDisconnected()) {
            throw new IOException("the client disconnected");
        }
        if (!request.method().equals("HEAD")) {
            var _ = dependencies
                    .links()
                    .update(link.id(), current -> {
                        requireActive(current);
                        return current.withView(dependencies.store().clock().millis());
                    })
                    .orElseThrow(this::recordUnknownLinkRefusal);
            dependencies.rateLimiter().audit(request.caller(), "share.viewed", auditDetails);
        }
        return new ExtensionReply.Bytes(
                200,
                contentHeaders(format, ReportExporter.POLICY + "; frame-ancestors 'none'"),
                ByteBuffer.wrap(report.toByteArray()));
    }

    /** @param error why the submitted password was rejected; null if none was submitted */
    private static ExtensionReply formResponse(ShareLink link, @Nullable SynapException error) {
        Map<String, String> headers = contentHeaders(ExportFormat.HTML, ShareLinkPages.POLICY);
        if (error instanceof RetryAfterException retryAfter) {
            headers.put("retry-after", Long.toString(retryAfter.seconds()));
        }
        String page = ShareLinkPages.form(link, error == null ? "" : String.valueOf(error.getMessage()));
        return new ExtensionReply.Bytes(
                error == null ? 200 : error.code().httpStatus(), headers, StandardCharsets.UTF_8.encode(page));
    }

    /** Returns the content headers. The server adds the headers common to all public routes. */
    private static Map<String, String> contentHeaders(ExportFormat format, String policy) {
        return new HashMap<>(Map.of("content-type", format.contentType(), "content-security-policy", policy));
    }
}
