package io.synap.logs.export.share;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.settings.LinkSettings;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Creates, lists, revokes and opens share links. Thread-safe. */
public final class ShareLinkCommands {
    private static final long LIFE_MILLIS = Duration.ofDays(7).toMillis();
    private static final int NAME_CHARS_MAX = 100;
    private static final int VIEWS_MAX = 1_000_000;

    private static final String ALL = LogCommand.PROJECT + "/share";
    private static final String SHOWN = "id:string project:string analysis_id:string name:string status:string"
            + " has_password:boolean redact:boolean views:integer max_views:any created_by:string created_ms:integer"
            + " expires_ms:integer viewed_ms:any revoked_ms:any";

    private static final LogCommand CREATE = LogCommand.of(
                    "logs.create_share",
                    ProjectPermission.CONFIGURE,
                    "Creates a link that shows an analysis without a login.")
            .at("POST", ALL)
            .takes("project:string analysis_id:string name?:string expires_in_ms?:integer password?:string"
                    + " max_views?:integer redact?:boolean")
            .answers(SHOWN + " url:string")
            .status(201);
    private static final LogCommand LIST = fields(() -> 0)
            .declare(LogCommand.of(
                            "logs.list_shares",
                            ProjectPermission.READ,
                            "Lists the share links of a project, the newest first.")
                    .at("GET", ALL)
                    .takes("project:string"));
    private static final LogCommand REVOKE = LogCommand.of(
                    "logs.revoke_share", ProjectPermission.CONFIGURE, "Ends a share link.")
            .at("DELETE", ALL + "/{id}")
            .takes("project:string id:string")
            .answers(SHOWN);
    /** It writes, because it counts the view. */
    public static final LogCommand OPEN = LogCommand.of(
                    "logs.open_share", ProjectPermission.WRITE, "Shows the report of a share link.")
            .at("GET", "/shared/{token}")
            .at("POST", "/shared/{token}")
            .takes("token:string format?:string")
            .reading(LogCommand.Body.BYTES)
            .answersAs("text/html", "application/json")
            .with(LogCommand.Trait.PUBLIC);

    public static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, REVOKE, OPEN);

    private final LogProjectStore store;
    private final LinkSettings settings;
    private final ShareLinkStore links;
    private final ShareLinkRequest.Site site;

    public ShareLinkCommands(LogProjectStore store, ReportExporter exports, SharePasswordHasher passwords) {
        this.store = store;
        this.settings = store.settings().links();
        this.links = new ShareLinkStore(store);
        this.site =
                new ShareLinkRequest.Site(store, links, new ShareLinkRateLimiter(store.clock()), passwords, exports);
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(CREATE, this::create, LIST, this::list, REVOKE, this::revoke, OPEN, this::open);
    }

    /** Removes the links of a project that is deleted. */
    public void forget(String project) {
        links.removeAll(project);
    }

    /** The answer to a link that does not exist. */
    public static SynapException unknownLink() {
        return new SynapException(
                ErrorCode.SHARE_NOT_FOUND,
                "the link is incomplete, or it was removed; check that you have all of it, or ask the person who sent"
                        + " it for another link");
    }

    private static ListQuerySchema<ShareLink> fields(LongSupplier now) {
        return ListQuerySchema.of("id", ShareLink::id)
                .text("analysis_id", ShareLink::analysisId)
                .text("name", ShareLink::name)
                .ranked(
                        "status",
                        Stream.of(ShareLink.Status.values())
                                .map(ShareLink.Status::text)
                                .toList(),
                        link -> link.status(now.getAsLong()).text())
                .text("created_by", ShareLink::createdBy)
                .integer("views", ShareLink::views)
                .time("created_ms", ShareLink::createdMs)
                .time("expires_ms", ShareLink::expiresMs)
                .searching("id", "name")
                .orderedBy("created_ms", true);
    }

    private ExtensionReply create(ExtensionRequest request) {
        // The link would show what its creator may not see.
        request.caller().require(ProjectPermission.READ, request.project());
        requireSharing("an administrator can set logs.sharing to true");
        String name = request.text("name", "").strip();
        if (name.length() > NAME_CHARS_MAX || name.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid(
                    "name has at most " + NAME_CHARS_MAX + " characters, and no control characters");
        }
        long life = life(request);
        long maxViews = request.integer("max_views", 0, 1, VIEWS_MAX);
        boolean redacted = !request.has("redact") || request.flag("redact");
        CompletedAnalysis analysis = CompletedAnalysis.read(store, request.project(), request.text("analysis_id"));
        String passwordHash = request.has("password") ? hash(request.text("password")) : "";
        ShareLinkToken token = ShareLinkToken.random();
        long now = store.clock().millis();
        ShareLink link = new ShareLink(
                token.id(),
                analysis.project(),
                analysis.id(),
                name,
                token.hash(),
                passwordHash,
                redacted,
                request.caller().user(),
                now,
                now + life,
                maxViews,
                0,
                0,
                0);
        links.add(link);
        Map<String, String> details = new HashMap<>(details(link));
        Stream.of("expires_ms", "max_views", "has_password", "redact")
                .forEach(field -> details.put(field, link.json(now).path(field).asText("")));
        request.caller().audit("share.created", details);
        return ExtensionReply.of(link.json(now).put("url", request.link(settings, token.path())));
    }

    private long life(ExtensionRequest request) {
        long max = settings.shareLifeMax().toMillis();
        long life = request.integer("expires_in_ms", Math.min(LIFE_MILLIS, max), 1, Long.MAX_VALUE);
        if (life > max) {
            throw ExtensionRequest.invalid(
                    "a link lasts at most " + settings.shareLifeMax().toDays()
                            + " days (logs.share_days_max); expires_in_ms must be at most " + max);
        }
        return life;
    }

    private String hash(String password) {
        // An empty one is likely a variable that was not set, and must not give an open link.
        if (password.isEmpty() || password.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid(
                    "a password must not be empty or have control characters; leave it out for a link without one");
        }
        return await(site.passwords().hash(password));
    }

    static <T> T await(CompletionStage<T> result) {
        try {
            return result.toCompletableFuture().get();
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof SynapException refused ? refused : new IllegalStateException(failed);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    /** What every event of the audit log says about a link. */
    static Map<String, String> details(ShareLink link) {
        return Map.of("share", link.id(), "project", link.project(), "analysis", link.analysisId());
    }

    private ExtensionReply list(ExtensionRequest request) {
        long now = store.clock().millis();
        String project = store.catalogue().project(request.project()).id();
        return fields(() -> now).answer(request, links.of(project), link -> link.json(now));
    }

    /** Also in a project that is deleted, whose links would work again when it is restored. */
    private ExtensionReply revoke(ExtensionRequest request) {
        long now = store.clock().millis();
        ShareLink link = links.find(request.text("id"))
                .filter(found -> found.project().equals(request.project()))
                .flatMap(found -> links.change(found.id(), present -> present.revoked(now)))
                .orElseThrow(() -> new SynapException(
                        ErrorCode.SHARE_NOT_FOUND,
                        "the project has no share link with this id; its list shows the ids"));
        request.caller().audit("share.revoked", details(link));
        return ExtensionReply.of(link.json(now));
    }

    private ExtensionReply open(ExtensionRequest request) throws IOException {
        requireSharing("ask the person who sent the link for the report as a file");
        return new ShareLinkRequest(site, request).answer();
    }

    private void requireSharing(String advice) {
        if (!settings.sharing()) {
            throw new SynapException(ErrorCode.SHARING_OFF, "share links are switched off on this server; " + advice);
        }
    }
}
