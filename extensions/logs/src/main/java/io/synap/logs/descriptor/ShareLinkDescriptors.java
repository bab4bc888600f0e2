package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.LIST_OPTIONS;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.CREATED_MS;
import static io.synap.protocol.command.CommandTrait.SECRETS;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.ANY;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.RedisCommandFlag;

/** The commands and fields of share links. Immutable. */
public final class ShareLinkDescriptors {
    public static final Field ID = string("id", "The id of the link, which does not open it.");
    public static final Field ANALYSIS_ID = string("analysis_id", "The id of the analysis that it shows.");
    public static final Field NAME = string("name", "Its name in the list.").range(0, 100);
    private static final Field STATUS = string(
                    "status",
                    "Whether it has ended, and why. It is suspended while its creator may not read the project.")
            .oneOf("active", "suspended", "expired", "used_up", "revoked");
    public static final Field REDACT = flag("redact", "Whether secrets and personal data are hidden; true by default.");
    private static final Field VIEWS = integer("views", "The number of views.");
    private static final Field CREATED_BY = string("created_by", "The user name of its creator.");
    private static final Field EXPIRES_MS = integer("expires_ms", "When it expires.");
    public static final Field EXPIRES_IN_MS = integer(
                    "expires_in_ms", "The lifetime of the link; 7 days by default, and at most logs.share_days_max.")
            .atLeast(1);
    public static final Field PASSWORD =
            string("password", "A password that viewers must send.").range(8, 1024);
    public static final Field MAX_VIEWS = integer("max_views", "The maximum number of views; no limit by default.")
            .range(1, 1_000_000);
    public static final Field TOKEN = string("token", "The secret part of the link.");
    public static final Field FORMAT =
            string("format", "The form of the report; html by default.").oneOf("html", "json");

    private static final FieldSchema SHARE_LINK_TYPE = type(
            "ShareLink",
            ID,
            PROJECT,
            ANALYSIS_ID,
            NAME,
            STATUS,
            flag("has_password", "Whether viewers must send a password."),
            REDACT,
            VIEWS,
            integer("max_views", "The maximum number of views.").orNull(),
            CREATED_BY,
            CREATED_MS,
            EXPIRES_MS,
            integer("viewed_ms", "The time of the last view.").orNull(),
            integer("revoked_ms", "When it was revoked.").orNull());

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup SCOPED = ExtensionDescriptorFactory.onProject(ALL);

    public static final CommandSpec CREATE_SHARE = SCOPED.configure(
                    "logs.create_share", "Creates a link that shows an analysis without authentication.")
            .takes(ANALYSIS_ID, optional(NAME, EXPIRES_IN_MS, PASSWORD, MAX_VIEWS, REDACT))
            .returns(
                    SHARE_LINK_TYPE,
                    string(
                            "url",
                            "The link. No other response has it. A call by name gets only its path, unless"
                                    + " http.public_url is set."))
            .route(CommandRoute.post(PROJECT_PATH + "/share").withStatus(201));
    public static final CommandSpec LIST_SHARES = SCOPED.read(
                    "logs.list_shares", "Lists the share links of a project, the newest first.")
            .takes(filters(ID, ANALYSIS_ID, NAME, STATUS, CREATED_BY, VIEWS, CREATED_MS, EXPIRES_MS), LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(SHARE_LINK_TYPE, "The links."))
            .route(CommandRoute.get(PROJECT_PATH + "/share"));
    public static final CommandSpec REVOKE_SHARE = SCOPED.configure("logs.revoke_share", "Revokes a share link.")
            .takes(ID)
            .returns(SHARE_LINK_TYPE)
            .route(CommandRoute.delete(PROJECT_PATH + "/share/{id}"));
    public static final CommandSpec OPEN_SHARE = ALL.write("logs.open_share", "Shows the report of a share link.")
            .flagged(RedisCommandFlag.NO_AUTH)
            .with(SECRETS)
            .notCallableByName()
            .takes(TOKEN, optional(FORMAT))
            .returns(FieldSchema.ofValue(ANY, "The report, or a page that asks before it shows the report."))
            .route(CommandRoute.get("/shared/{token}")
                    .produces("text/html", "application/json")
                    .allowCrossSite())
            .route(CommandRoute.post("/shared/{token}")
                    .withBody(CommandRoute.Body.BYTES)
                    .produces("text/html", "application/json")
                    .allowCrossSite());

    private ShareLinkDescriptors() {}
}
