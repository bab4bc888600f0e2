package io.synap.logs.export.share;

import static io.synap.logs.descriptor.ShareLinkDescriptors.ANALYSIS_ID;
import static io.synap.logs.descriptor.ShareLinkDescriptors.EXPIRES_IN_MS;
import static io.synap.logs.descriptor.ShareLinkDescriptors.ID;
import static io.synap.logs.descriptor.ShareLinkDescriptors.MAX_VIEWS;
import static io.synap.logs.descriptor.ShareLinkDescriptors.NAME;
import static io.synap.logs.descriptor.ShareLinkDescriptors.PASSWORD;
import static io.synap.logs.descriptor.ShareLinkDescriptors.REDACT;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.settings.PublicLinkSettings;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.descriptor.ShareLinkDescriptors;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.Plural;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Creates, lists, revokes and opens share links: secret URLs that show an analysis report without a login. Thread-safe.
 */
public final class ShareLinkCommands {
    private static final long DEFAULT_TTL_MILLIS = Duration.ofDays(7).toMillis();

    private final LogProjectStore store;
    private final PublicLinkSettings settings;
    private final ShareLinkStore links;
    private final GrantorCheck grantors;
    private final ShareLinkViewHandler.Dependencies dependencies;

    public ShareLinkCommands(
            LogProjectStore store, ReportExporter exporter, SharePasswordHasher passwordHasher, GrantorCheck grantors) {
        this.grantors = grantors;
        this.store = store;
        this.settings = store.settings().links();
        this.links = new ShareLinkStore(store, grantors);
        this.dependencies = new ShareLinkViewHandler.Dependencies(
                store, links, grantors, new ShareLinkRateLimiter(store.clock()), passwordHasher, exporter);
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(ShareLinkDescriptors.CREATE_SHARE, this::create);
        handlers.add(ShareLinkDescriptors.LIST_SHARES, this::list);
        handlers.add(ShareLinkDescriptors.REVOKE_SHARE, this::revoke);
        handlers.add(ShareLinkDescriptors.OPEN_SHARE, this::open);
    }

    /** Removes the links of a project that is deleted. */
    public void removeProject(String project) {
        links.removeAll(project);
    }

    /** The error for a link that does not exist. */
    public static SynapException unknownLink() {
        return new SynapException(
                ErrorCode.SHARE_NOT_FOUND,
                "the link is incomplete, or it was removed; check that you have all of it, or ask the person who sent"
                        + " it for another link");
    }

    private ListQuerySchema<ShareLink> listSchema(LongSupplier now) {
        return ListQuerySchema.of("id", ShareLink::id)
                .text("analysis_id", ShareLink::analysisId)
                .text("name", ShareLink::name)
                .orderedEnum(
                        "status",
                        LowerCaseEnum.texts(ShareLink.Status.values()),
                        link -> link.status(now.getAsLong(), grantors).text())
                .text("created_by", ShareLink::createdBy)
                .integer("views", ShareLink::views)
                .time("created_ms", ShareLink::createdMs)
                .time("expires_ms", ShareLink::expiresMs)
                .searching("id", "name")
                .orderedBy("created_ms", /* descending= */ true);
    }

    private ExtensionReply create(ExtensionRequest request) {
        // Without this check, the link could expose a report that its creator may not read.
        request.caller().require(Permission.READ, request.project());
        requireSharing("an administrator can set logs.sharing to true");
        String name = request.displayName(NAME, (int) NAME.max());
        long ttlMillis = ttlMillis(request);
        long maxViews = request.integer(MAX_VIEWS, 0);
        boolean redacted = !request.has(REDACT) || request.flag(REDACT);
        CompletedAnalysis analysis = CompletedAnalysis.read(
                store, request.project(), request.text(ANALYSIS_ID), request.caller()::mayReadRoom);
        String passwordHash = request.has(PASSWORD) ? hashPassword(request.text(PASSWORD)) : "";
        ShareLinkToken token = ShareLinkToken.random();
        long now = store.nowMillis();
        ShareLink link = new ShareLink(
                token.id(),
                analysis.project(),
                analysis.id(),
                analysis.room(),
                name,
                token.hash(),
                passwordHash,
                redacted,
                request.caller().user(),
                request.caller().grantor(),
                now,
                now + ttlMillis,
                maxViews,
                /* views= */ 0,
                /* viewedMs= */ 0,
                /* revokedMs= */ 0);
        links.add(link);
        Map<String, String> details = new HashMap<>(auditDetails(link));
        Stream.of("expires_ms", "max_views", "has_password", "redact")
                .forEach(field -> details.put(
                        field, link.toJson(now, grantors).path(field).asText("")));
        request.caller().audit("share.created", details);
        return ExtensionReply.of(link.toJson(now, grantors).put("url", request.publicUrl(settings, token.path())));
    }

    private long ttlMillis(ExtensionRequest request) {
        long ttlMillisMax = settings.shareLifeMax().toMillis();
        long ttlMillis = request.integer(EXPIRES_IN_MS, Math.min(DEFAULT_TTL_MILLIS, ttlMillisMax));
        if (ttlMillis > ttlMillisMax) {
            throw ExtensionRequest.invalid(
                    "a link lasts at most " + Plural.of(settings.shareLifeMax().toDays(), "day")
                            + " (logs.share_days_max); expires_in_ms must be at most " + ttlMillisMax);
        }
        return ttlMillis;
    }

    private String hashPassword(String password) {
        // An empty password probably comes from an unset variable, and must not create an unprotected link.
        if (password.isEmpty() || password.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid(
                    "a password must not be empty or have control characters; leave it out for a link without one");
        }
        return await(dependencies.passwordHasher().hash(password));
    }

    static <T> T await(CompletionStage<T> result) {
        try {
            return result.toCompletableFuture().get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof SynapException refused ? refused : new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    /** A link's fields in every audit log event. */
    static Map<String, String> auditDetails(ShareLink link) {
        return Map.of("share", link.id(), "project", link.project(), "analysis", link.analysisId());
    }

    private ExtensionReply list(ExtensionRequest request) {
        long now = store.nowMillis();
        String project = store.projectId(request);
        return listSchema(() -> now).query(request, links.list(project), link -> link.toJson(now, grantors));
    }

    /**
     * Revokes a link. This also works in a soft-deleted project, because restoring the project would reactivate its
     * links.
     */
    private ExtensionReply revoke(ExtensionRequest request) {
        long now = store.nowMillis();
        ShareLink link = links.find(request.text(ID))
                .filter(found -> found.project().equals(request.project()))
                .flatMap(found -> links.update(found.id(), current -> current.revoked(now)))
                .orElseThrow(() -> new SynapException(
                        ErrorCode.SHARE_NOT_FOUND,
                        "the project has no share link '" + TextTruncation.abridge(request.text(ID), 64)
                                + "'; its list shows the ids"));
        request.caller().audit("share.revoked", auditDetails(link));
        return ExtensionReply.of(link.toJson(now, grantors));
    }

    private ExtensionReply open(ExtensionRequest request) throws IOException {
        requireSharing("ask the person who sent the link for the report as a file");
        return new ShareLinkViewHandler(dependencies, request).handle();
    }

    private void requireSharing(String advice) {
        if (!settings.sharing()) {
            throw new SynapException(ErrorCode.SHARING_OFF, "share links are switched off on this server; " + advice);
        }
    }
}
