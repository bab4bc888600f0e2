package io.synap.server.transport.http.header;

import io.synap.server.core.tracing.RequestTracer;
import io.vertx.core.http.HttpHeaders;

/** Names and values of headers, encoded once. Thread-safe. */
public final class HeaderNames {
    public static final CharSequence JSON = HttpHeaders.createOptimized("application/json");
    public static final CharSequence OCTET_STREAM = HttpHeaders.createOptimized("application/octet-stream");
    public static final CharSequence OPEN_API =
            HttpHeaders.createOptimized("application/vnd.oai.openapi+json;version=3.1");
    public static final CharSequence EVENT_STREAM = HttpHeaders.createOptimized("text/event-stream");
    public static final CharSequence CACHE_CONTROL = HttpHeaders.CACHE_CONTROL;
    public static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");
    /** Caches may store the response, but must revalidate its ETag before each use. */
    public static final CharSequence NO_CACHE = HttpHeaders.createOptimized("no-cache");

    public static final CharSequence DATE = HttpHeaders.DATE;
    public static final CharSequence VARY = HttpHeaders.VARY;
    public static final CharSequence VARY_ORIGIN = HttpHeaders.createOptimized("origin");
    public static final CharSequence VARY_ACCEPT_AND_ORIGIN = HttpHeaders.createOptimized("accept, origin");
    /** The Cache-Control value of event streams, which a compressing proxy would delay. */
    public static final CharSequence NO_STORE_NO_TRANSFORM = HttpHeaders.createOptimized("no-store, no-transform");

    /** Controls whether nginx buffers a response. */
    public static final CharSequence NGINX_BUFFERING = HttpHeaders.createOptimized("x-accel-buffering");

    public static final CharSequence NO = HttpHeaders.createOptimized("no");
    public static final CharSequence AUTHORIZATION = HttpHeaders.AUTHORIZATION;
    public static final CharSequence WWW_AUTHENTICATE = HttpHeaders.createOptimized("www-authenticate");
    /** The authentication challenge. It omits Basic, for which a browser would open its own login dialog. */
    public static final CharSequence BEARER_CHALLENGE = HttpHeaders.createOptimized("Bearer realm=\"synap\"");

    public static final CharSequence ACCEPT = HttpHeaders.ACCEPT;
    public static final CharSequence IF_MATCH = HttpHeaders.IF_MATCH;
    public static final CharSequence IF_NONE_MATCH = HttpHeaders.IF_NONE_MATCH;

    public static final CharSequence HOST = HttpHeaders.HOST;
    public static final CharSequence FORWARDED = HttpHeaders.createOptimized("forwarded");
    public static final CharSequence FORWARDED_FOR = HttpHeaders.createOptimized("x-forwarded-for");
    public static final CharSequence FORWARDED_PROTO = HttpHeaders.createOptimized("x-forwarded-proto");
    public static final CharSequence FORWARDED_HOST = HttpHeaders.createOptimized("x-forwarded-host");
    /** The token of a cluster member that forwards a request. */
    public static final CharSequence MEMBER_TOKEN = HttpHeaders.createOptimized("x-synap-member");

    /** The epoch of the forwarding member's session, and the number of this request in it. */
    public static final CharSequence MEMBER_TICKET = HttpHeaders.createOptimized("x-synap-member-ticket");

    /** Opens or renews a member's session. */
    public static final CharSequence MEMBER_HEARTBEAT = HttpHeaders.createOptimized("x-synap-member-heartbeat");

    /** A shard group and the token of its leader, where a follower asks for a fence of its lost relayed writes. */
    public static final CharSequence MEMBER_FENCE = HttpHeaders.createOptimized("x-synap-member-fence");

    /** The response header with the session's epoch, or with the refusal of a heartbeat or ticket. */
    public static final CharSequence MEMBER_EPOCH = HttpHeaders.createOptimized("x-synap-member-epoch");

    /** Whether a request was forwarded by two members, so that it must not be forwarded again. */
    public static final CharSequence FORWARDED_TWICE = HttpHeaders.createOptimized("x-synap-member-again");

    /** A request's hop count between shard groups, as one "+" per hop. */
    public static final CharSequence GROUP_HOPS = HttpHeaders.createOptimized("x-synap-groups-passed");

    /** In a request, asks the receiver to return it instead of forwarding it. In the response, names its shard. */
    public static final CharSequence MEMBER_RETURN = HttpHeaders.createOptimized("x-synap-member-return");

    /** Tells a member of version 1.2 that the leader has forwarded its request and lost the response. */
    public static final CharSequence REQUEST_LOST = HttpHeaders.createOptimized("x-synap-member-lost");

    /** A request's long-poll time in the shard groups that have forwarded it. */
    public static final CharSequence WAITED_MILLIS = HttpHeaders.createOptimized("x-synap-waited-ms");

    /** Marks a WebSocket that another group has opened for one of its clients. */
    public static final CharSequence INTERNAL_LINK = HttpHeaders.createOptimized("x-synap-link");

    /** Tells whether the node that opened a {@link #INTERNAL_LINK} WebSocket is in the same shard group or another one. */
    public static final CharSequence INTERNAL_LINK_MODE = HttpHeaders.createOptimized("x-synap-link-mode");

    /** Marks a request that a member sends again, because its first reply was lost. */
    public static final CharSequence MEMBER_RETRY = HttpHeaders.createOptimized("x-synap-repeat");

    public static final CharSequence ORIGIN = HttpHeaders.ORIGIN;
    public static final CharSequence FETCH_SITE = HttpHeaders.createOptimized("sec-fetch-site");
    public static final CharSequence FETCH_DESTINATION = HttpHeaders.createOptimized("sec-fetch-dest");
    public static final CharSequence REQUEST_METHOD = HttpHeaders.ACCESS_CONTROL_REQUEST_METHOD;
    public static final CharSequence REQUEST_HEADERS = HttpHeaders.ACCESS_CONTROL_REQUEST_HEADERS;
    public static final CharSequence ALLOW_ORIGIN = HttpHeaders.ACCESS_CONTROL_ALLOW_ORIGIN;
    public static final CharSequence ALLOW_CREDENTIALS = HttpHeaders.ACCESS_CONTROL_ALLOW_CREDENTIALS;
    public static final CharSequence ALLOW_METHODS = HttpHeaders.ACCESS_CONTROL_ALLOW_METHODS;
    public static final CharSequence ALLOW_HEADERS = HttpHeaders.ACCESS_CONTROL_ALLOW_HEADERS;
    public static final CharSequence CORS_MAX_AGE = HttpHeaders.ACCESS_CONTROL_MAX_AGE;
    public static final CharSequence EXPOSE_HEADERS = HttpHeaders.ACCESS_CONTROL_EXPOSE_HEADERS;
    /** The response headers that a cross-origin page may read in addition to the standard ones. */
    public static final CharSequence CORS_EXPOSED_HEADER_LIST = HttpHeaders.createOptimized(
            "etag, x-synap-version, x-synap-replicas, x-request-id, retry-after, ratelimit, ratelimit-policy,"
                    + " preference-applied, allow");

    public static final CharSequence TRUE = HttpHeaders.createOptimized("true");
    public static final CharSequence EXPECT = HttpHeaders.EXPECT;
    public static final CharSequence VIA = HttpHeaders.createOptimized("via");
    public static final CharSequence TRANSFER_ENCODING = HttpHeaders.TRANSFER_ENCODING;
    public static final CharSequence CONTENT_ENCODING = HttpHeaders.CONTENT_ENCODING;
    public static final CharSequence CONTENT_RANGE = HttpHeaders.CONTENT_RANGE;
    public static final CharSequence PROBLEM_JSON = HttpHeaders.createOptimized("application/problem+json");
    public static final CharSequence CONTENT_TYPE = HttpHeaders.CONTENT_TYPE;
    public static final CharSequence CONTENT_LENGTH = HttpHeaders.CONTENT_LENGTH;
    public static final CharSequence TRACEPARENT = HttpHeaders.createOptimized(RequestTracer.HEADER);
    public static final CharSequence REQUEST_ID = HttpHeaders.createOptimized("x-request-id");

    /** Marks the ID of a forwarded request as one that a member has generated, and that has no result room. */
    public static final CharSequence GENERATED_REQUEST_ID = HttpHeaders.createOptimized("x-synap-generated-id");

    public static final CharSequence USER_ID = HttpHeaders.createOptimized("x-user-id");
    public static final CharSequence PREFER = HttpHeaders.createOptimized("prefer");
    public static final CharSequence PREFERENCE_APPLIED = HttpHeaders.createOptimized("preference-applied");
    public static final CharSequence VERSION = HttpHeaders.createOptimized("x-synap-version");
    public static final CharSequence REPLICAS = HttpHeaders.createOptimized("x-synap-replicas");
    public static final CharSequence REPLICAS_TIMEOUT = HttpHeaders.createOptimized("x-synap-replicas-timeout-ms");
    public static final CharSequence DURABILITY = HttpHeaders.createOptimized("x-synap-durability");
    public static final CharSequence ETAG = HttpHeaders.ETAG;
    public static final CharSequence ALLOW = HttpHeaders.ALLOW;
    public static final CharSequence RETRY_AFTER = HttpHeaders.createOptimized("retry-after");
    public static final CharSequence RATE_LIMIT = HttpHeaders.createOptimized("ratelimit");
    public static final CharSequence RATE_LIMIT_POLICY = HttpHeaders.createOptimized("ratelimit-policy");
    public static final CharSequence CONTENT_TYPE_OPTIONS = HttpHeaders.createOptimized("x-content-type-options");
    public static final CharSequence NO_SNIFF = HttpHeaders.createOptimized("nosniff");
    /** The content security policy of a response: no subresources and no framing. */
    public static final CharSequence CONTENT_SECURITY_POLICY = HttpHeaders.createOptimized("content-security-policy");

    public static final CharSequence CSP_DENY_ALL =
            HttpHeaders.createOptimized("default-src 'none'; frame-ancestors 'none'");
    public static final CharSequence ROBOTS = HttpHeaders.createOptimized("x-robots-tag");
    public static final CharSequence NO_INDEX = HttpHeaders.createOptimized("noindex, nofollow, noarchive");
    public static final CharSequence FRAME_OPTIONS = HttpHeaders.createOptimized("x-frame-options");
    public static final CharSequence DENY = HttpHeaders.createOptimized("DENY");
    public static final CharSequence REFERRER_POLICY = HttpHeaders.createOptimized("referrer-policy");
    public static final CharSequence NO_REFERRER = HttpHeaders.createOptimized("no-referrer");
    public static final CharSequence PERMISSIONS_POLICY = HttpHeaders.createOptimized("permissions-policy");
    public static final CharSequence NO_PERMISSIONS =
            HttpHeaders.createOptimized("camera=(), geolocation=(), microphone=()");
    /** HSTS. It is sent without includeSubDomains, so it applies only to this host. */
    public static final CharSequence STRICT_TRANSPORT = HttpHeaders.createOptimized("strict-transport-security");

    public static final CharSequence HSTS_ONE_YEAR = HttpHeaders.createOptimized("max-age=31536000");
    public static final CharSequence ACCEPT_ENCODING = HttpHeaders.ACCEPT_ENCODING;
    public static final CharSequence GZIP = HttpHeaders.createOptimized("gzip");
    public static final CharSequence VARY_ORIGIN_AND_ENCODING = HttpHeaders.createOptimized("origin, accept-encoding");
    public static final CharSequence CONNECTION = HttpHeaders.CONNECTION;
    public static final CharSequence UPGRADE = HttpHeaders.UPGRADE;
    public static final CharSequence WEBSOCKET_VERSION = HttpHeaders.createOptimized("sec-websocket-version");
    public static final CharSequence WEBSOCKET_PROTOCOL = HttpHeaders.createOptimized("sec-websocket-protocol");
    public static final CharSequence CLOSE = HttpHeaders.CLOSE;

    private HeaderNames() {}
}
