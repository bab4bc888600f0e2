package io.synap.server.transport.resp.command;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.transport.resp.ClientTrackingState;
import io.synap.server.transport.resp.ClientTrackingState.Mode;
import io.synap.server.transport.resp.ClientTrackingState.Options;
import io.synap.server.transport.resp.RespClientListEntry;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The subcommands of CLIENT for client-side caching. Stateless. */
final class RespTrackingCommands {
    private static final int PREFIXES_MAX = 256;
    private static final int PREFIX_BYTES_MAX = 1024;

    private RespTrackingCommands() {}

    static void register(SubcommandDispatcher client) {
        client.add("TRACKING", -3, "Turn messages about changed keys on or off.", RespTrackingCommands::tracking);
        client.add("CACHING", 3, "Track the keys of the next command, or do not.", RespTrackingCommands::caching);
        client.add("TRACKINGINFO", 2, "Report on tracking.", RespTrackingCommands::info);
        client.add(
                "GETREDIR",
                2,
                "Return the connection that receives invalidations.",
                call -> call.reply()
                        .integer(RespClientListEntry.redirect(call.connection().client())));
    }

    private static void tracking(RespCommandContext call) {
        List<byte[]> prefixes = new ArrayList<>();
        List<String> flags = new ArrayList<>();
        long redirect = 0;
        for (int i = 3; i < call.count(); i++) {
            boolean hasValue = i + 1 < call.count();
            if (call.is(i, "REDIRECT") && hasValue) {
                redirect = parseRedirect(call, ++i, redirect);
            } else if (call.is(i, "PREFIX") && hasValue) {
                prefixes.add(call.arguments().bytes(++i));
            } else if (call.is(i, "BCAST") || call.is(i, "OPTIN") || call.is(i, "OPTOUT") || call.is(i, "NOLOOP")) {
                flags.add(call.text(i).toUpperCase(Locale.ROOT));
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        RespClientState client = call.connection().client();
        if (call.is(2, "OFF")) {
            client.endTracking();
        } else if (call.is(2, "ON")) {
            ClientTrackingState current = client.tracking();
            Mode mode = mode(
                    flags,
                    !prefixes.isEmpty(),
                    current == null ? null : current.options().mode());
            List<byte[]> allPrefixes = mergePrefixes(
                    current == null ? List.of() : current.options().prefixes(), prefixes, mode);
            Options options = new Options(mode, allPrefixes, flags.contains("NOLOOP"), redirect);
            ClientTrackingState tracking =
                    current == null ? new ClientTrackingState(call.connection(), options) : current;
            client.setTracking(tracking);
            tracking.start(options);
        } else {
            throw RespCommandContext.syntaxError();
        }
        call.reply().ok();
    }

    private static long parseRedirect(RespCommandContext call, int argument, long earlierRedirectId) {
        if (earlierRedirectId != 0) {
            throw RespCommandContext.error("A client can only redirect to a single other client");
        }
        long id = call.integer(argument);
        if (call.connection().client().isForwarded()) {
            // The ID may refer to a connection on the client's own member, not on this leader.
            throw RespCommandContext.error("REDIRECT needs a connection to the leader of the cluster");
        }
        RespConnection target = call.loop().shared().connectionRegistry().byId(id);
        if (target == null || !ClientTrackingState.mayRedirect(call.connection().client(), target.client())) {
            throw RespCommandContext.error("The client ID you want redirect to does not exist");
        }
        return id;
    }

    private static Mode mode(List<String> flags, boolean hasPrefixes, @Nullable Mode current) {
        boolean broadcast = flags.contains("BCAST");
        boolean optIn = flags.contains("OPTIN");
        boolean optOut = flags.contains("OPTOUT");
        if (hasPrefixes && !broadcast) {
            throw RespCommandContext.error("PREFIX option requires BCAST mode to be enabled");
        }
        if (current != null && broadcast != (current == Mode.BCAST)) {
            throw RespCommandContext.error(
                    "You can't switch BCAST mode on/off before disabling tracking for this client, and then"
                            + " re-enabling it with a different mode.");
        }
        if (broadcast && (optIn || optOut)) {
            throw RespCommandContext.error("OPTIN and OPTOUT are not compatible with BCAST");
        }
        if (optIn && optOut) {
            throw RespCommandContext.error("You can't specify both OPTIN mode and OPTOUT mode");
        }
        if ((optIn && current == Mode.OPTOUT) || (optOut && current == Mode.OPTIN)) {
            throw RespCommandContext.error(
                    "You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then"
                            + " re-enabling it with a different mode.");
        }
        if (broadcast) {
            return Mode.BCAST;
        }
        return optIn ? Mode.OPTIN : optOut ? Mode.OPTOUT : Mode.READ;
    }

    private static List<byte[]> mergePrefixes(List<byte[]> current, List<byte[]> added, Mode mode) {
        if (current.size() + added.size() > PREFIXES_MAX
                || added.stream().anyMatch(prefix -> prefix.length > PREFIX_BYTES_MAX)) {
            throw RespCommandContext.error(
                    "a client can have at most " + PREFIXES_MAX + " prefixes of " + PREFIX_BYTES_MAX + " bytes");
        }
        for (int i = 0; i < added.size(); i++) {
            requireNoOverlap(added.get(i), current, "an existing");
            requireNoOverlap(added.get(i), added.subList(i + 1, added.size()), "another provided");
        }
        List<byte[]> allPrefixes = new ArrayList<>(current);
        allPrefixes.addAll(added);
        if (mode == Mode.BCAST && added.isEmpty() && allPrefixes.stream().noneMatch(prefix -> prefix.length == 0)) {
            // BCAST without PREFIX tracks all keys, which the empty prefix matches.
            allPrefixes.add(new byte[0]);
        }
        allPrefixes.sort(Arrays::compareUnsigned);
        return List.copyOf(allPrefixes);
    }

    private static void requireNoOverlap(byte[] prefix, List<byte[]> others, String description) {
        for (byte[] other : others) {
            if (Bytes.startsWith(prefix, other) || Bytes.startsWith(other, prefix)) {
                throw RespCommandContext.error(
                        "Prefix '" + new String(prefix, StandardCharsets.ISO_8859_1) + "' overlaps with "
                                + description + " prefix '" + new String(other, StandardCharsets.ISO_8859_1)
                                + "'. Prefixes for a single client must not overlap.");
            }
        }
    }

    private static void caching(RespCommandContext call) {
        ClientTrackingState tracking = call.connection().client().tracking();
        if (tracking == null) {
            throw RespCommandContext.error(
                    "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT"
                            + " mode enabled");
        }
        boolean yes = call.is(2, "YES");
        if (!yes && !call.is(2, "NO")) {
            throw RespCommandContext.syntaxError();
        }
        Mode needed = yes ? Mode.OPTIN : Mode.OPTOUT;
        if (tracking.options().mode() != needed) {
            throw RespCommandContext.error("CLIENT CACHING " + (yes ? "YES" : "NO")
                    + " is only valid when tracking is enabled in " + needed + " mode.");
        }
        tracking.applyCachingOverride();
        call.reply().ok();
    }

    private static void info(RespCommandContext call) {
        RespClientState client = call.connection().client();
        ClientTrackingState tracking = client.tracking();
        List<String> flags = tracking == null ? List.of("off") : flags(tracking);
        List<byte[]> prefixes =
                tracking == null ? List.of() : tracking.options().prefixes();
        RespReplyEncoder reply = call.reply();
        reply.map(3);
        reply.bulk("flags");
        reply.set(flags.size());
        flags.forEach(reply::bulk);
        reply.field("redirect", RespClientListEntry.redirect(client));
        reply.bulk("prefixes");
        reply.array(prefixes.size());
        prefixes.forEach(reply::bulk);
    }

    private static List<String> flags(ClientTrackingState tracking) {
        List<String> flags = new ArrayList<>(List.of("on"));
        Mode mode = tracking.options().mode();
        if (mode != Mode.READ) {
            flags.add(mode.name().toLowerCase(Locale.ROOT));
        }
        if (tracking.isCaching()) {
            flags.add(mode == Mode.OPTIN ? "caching-yes" : "caching-no");
        }
        if (tracking.options().noLoop()) {
            flags.add("noloop");
        }
        if (tracking.isRedirectBroken()) {
            flags.add("broken_redirect");
        }
        return flags;
    }
}
