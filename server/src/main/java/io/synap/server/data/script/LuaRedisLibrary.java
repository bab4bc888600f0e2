package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespText;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Implements the Lua table {@code redis}, such as {@code redis.call}. It passes commands to the host, and converts
 * their RESP replies to Lua values by the rules of Redis. A builtin returns the number of results that it has pushed.
 * The host can <em>postpone</em> a command that must wait for a disk read; the script then yields and retries it.
 * Confined to the thread of its interpreter.
 */
final class LuaRedisLibrary {
    /** The flags REPL_AOF and REPL_REPLICA of Redis. */
    private static final int REPL_ALL = 3;

    private static final Logger LOG = LoggerFactory.getLogger(LuaRedisLibrary.class);
    private static final List<Level> LEVELS = List.of(Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN);
    private static final int LOG_CHARACTERS_MAX = 1024;
    private static final int LOG_LINES_MAX = 1000;

    private final RespArguments command = new RespArguments();
    private @Nullable ScriptCommandHost host;
    private boolean resp3;
    private int loggedLines;

    /** Whether the last postponed command came from {@code redis.call}, which raises error replies as Lua errors. */
    private boolean postponedCallRaisesErrors;

    /** The native address of the next byte of the RESP reply that is being converted. */
    private long replyPosition;

    void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("redis.call", frame -> callCommand(frame, /* raises= */ true));
        builtins.put("redis.pcall", frame -> callCommand(frame, /* raises= */ false));
        builtins.put("own.postponed_raises", frame -> frame.push(postponedCallRaisesErrors));
        builtins.put("redis.acl_check_cmd", this::aclCheck);
        builtins.put("redis.setresp", this::setProtocol);
        builtins.put("redis.log", this::log);
        builtins.put("redis.sha1hex", LuaRedisLibrary::sha1);
        builtins.put("redis.set_repl", LuaRedisLibrary::validateReplicationFlags);
        builtins.put("redis.error_reply", frame -> pushStatusOrErrorTable(frame, /* isError= */ true));
        builtins.put("redis.status_reply", frame -> pushStatusOrErrorTable(frame, /* isError= */ false));
    }

    void resetForScript(@Nullable ScriptCommandHost scriptHost) {
        host = scriptHost;
        resp3 = false;
        loggedLines = 0;
    }

    boolean isResp3() {
        return resp3;
    }

    private ScriptCommandHost requireHost() {
        if (host == null) {
            throw LuaError.reply("ERR commands cannot be called while a library is loaded");
        }
        return host;
    }

    private int callCommand(LuaStackFrame frame, boolean raises) {
        String error = tryReadCommand(frame);
        if (error == null) {
            replyPosition = requireHost().call(command, resp3);
            if (replyPosition == ScriptCommandHost.POSTPONED) {
                postponedCallRaisesErrors = raises;
                // The arguments stay on the stack for the retry.
                return LuaCApi.yieldValues(frame.state, frame.top());
            }
            if (RawMemory.getByte(replyPosition) != '-') {
                pushReply(frame);
                return 1;
            }
            error = readErrorLine();
        }
        if (raises) {
            throw LuaError.reply(error);
        }
        return frame.pushError(error);
    }

    private int aclCheck(LuaStackFrame frame) {
        String error = tryReadCommand(frame);
        if (error != null) {
            throw LuaError.reply(error);
        }
        replyPosition = requireHost().checkAcl(command);
        if (RawMemory.getByte(replyPosition) == '-') {
            throw LuaError.reply(readErrorLine());
        }
        return frame.push(RawMemory.getByte(replyPosition + 1) == '1');
    }

    /** Copies the Lua arguments into {@link #command}. Returns an error line, or null on success. */
    private @Nullable String tryReadCommand(LuaStackFrame frame) {
        int count = frame.top();
        if (count == 0) {
            return "ERR Please specify at least one argument for this redis lib call";
        }
        ScriptOutputBuffer out = frame.out.clear();
        command.clear();
        for (int i = 1; i <= count; i++) {
            int start = out.length();
            switch (frame.type(i)) {
                case LuaCApi.STRING -> out.put(frame.bytes(i), frame.length());
                case LuaCApi.NUMBER -> out.putDouble(frame.number(i));
                default -> {
                    return "ERR Lua redis lib command arguments must be strings or integers";
                }
            }
            command.add(start, out.length() - start);
        }
        command.setBaseAddress(out.address());
        return null;
    }

    private String readErrorLine() {
        long start = replyPosition + 1;
        return LuaStackFrame.text(start, skipLine());
    }

    /** Skips a RESP line, and returns its length without the type byte and CRLF. */
    private int skipLine() {
        long start = ++replyPosition;
        while (RawMemory.getByte(replyPosition) != '\r') {
            replyPosition++;
        }
        replyPosition += 2;
        return (int) (replyPosition - 2 - start);
    }

    /**
     * Converts the RESP value at {@link #replyPosition}, and advances past it. A status, error, big number or double
     * becomes a table with one field.
     */
    private void pushReply(LuaStackFrame frame) {
        frame.checkNotStopped();
        int type = RawMemory.getByte(replyPosition);
        long line = replyPosition + 1;
        int length = skipLine();
        switch (type) {
            case ':' -> frame.push((double) RespText.toLong(line, length));
            case '_' -> frame.pushNil();
            case '#' -> frame.push(RawMemory.getByte(line) == 't');
            case '+', '-', '(' -> {
                frame.beginTable(
                        type == '+'
                                ? LuaStringConstant.OK
                                : type == '-' ? LuaStringConstant.ERR : LuaStringConstant.BIG_NUMBER);
                frame.push(line, length);
                frame.setField();
            }
            case ',' -> {
                frame.beginTable(LuaStringConstant.DOUBLE);
                frame.push(DoubleTextCodec.parse(line, length));
                frame.setField();
            }
            default -> pushLengthPrefixed(frame, type, (int) RespText.toLong(line, length));
        }
    }

    /**
     * Converts a bulk string ($), verbatim string (=), map (%), set (~) or array. A negative count is the RESP2 null,
     * which becomes false.
     */
    private void pushLengthPrefixed(LuaStackFrame frame, int type, int count) {
        if (count < 0) {
            frame.push(false);
        } else if (type == '$') {
            frame.push(replyPosition, count);
            replyPosition += count + 2L;
        } else if (type == '=') {
            pushVerbatim(frame, count);
        } else if (type == '%' || type == '~') {
            frame.reserve(8, "reply");
            frame.beginTable(type == '%' ? LuaStringConstant.MAP : LuaStringConstant.SET);
            LuaCApi.pushTable(frame.state, 0, 0);
            for (int i = 0; i < count; i++) {
                pushReply(frame);
                if (type == '%') {
                    pushReply(frame);
                } else {
                    frame.push(true);
                }
                frame.setCheckedField();
            }
            frame.setField();
        } else {
            frame.reserve(8, "reply");
            LuaCApi.pushTable(frame.state, count, 0);
            for (int i = 1; i <= count; i++) {
                pushReply(frame);
                LuaCApi.rawSetAt(frame.state, -2, i);
            }
        }
    }

    /** Converts a verbatim string, which consists of a three-letter format, a colon and the text. */
    private void pushVerbatim(LuaStackFrame frame, int length) {
        frame.beginTable(LuaStringConstant.VERBATIM);
        frame.beginTable(LuaStringConstant.STRING);
        frame.push(replyPosition + 4, length - 4);
        frame.setField();
        frame.push(LuaStringConstant.FORMAT);
        frame.push(replyPosition, 3);
        frame.setField();
        frame.setField();
        replyPosition += length + 2L;
    }

    private int setProtocol(LuaStackFrame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR redis.setresp() requires one argument.");
        }
        int version = (int) LuaCApi.toNumber(frame.state, 1);
        if (version != 2 && version != 3) {
            throw LuaError.reply("ERR RESP version must be 2 or 3.");
        }
        resp3 = version == 3;
        return 0;
    }

    /** Implements {@code redis.set_repl}, which only validates its flags: every write is logged and replicated. */
    private static int validateReplicationFlags(LuaStackFrame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR redis.set_repl() requires one argument.");
        }
        if (((int) LuaCApi.toNumber(frame.state, 1) & ~REPL_ALL) != 0) {
            throw LuaError.reply("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        }
        return 0;
    }

    private int log(LuaStackFrame frame) {
        if (frame.top() < 2) {
            throw LuaError.reply("ERR redis.log() requires two arguments or more.");
        }
        if (LuaCApi.isNumber(frame.state, 1) == 0) {
            throw LuaError.reply("ERR First argument must be a number (log level).");
        }
        int level = (int) frame.number(1);
        if (level < 0 || level >= LEVELS.size()) {
            throw LuaError.reply("ERR Invalid debug level.");
        }
        if (LOG.isEnabledForLevel(LEVELS.get(level)) && loggedLines < LOG_LINES_MAX) {
            StringJoiner line = new StringJoiner(" ");
            for (int i = 2; i <= frame.top() && line.length() < LOG_CHARACTERS_MAX; i++) {
                if (frame.type(i) == LuaCApi.STRING || frame.type(i) == LuaCApi.NUMBER) {
                    line.add(LuaStackFrame.text(frame.bytes(i), LOG_CHARACTERS_MAX));
                }
            }
            String text = new String(line.toString().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
            LOG.atLevel(LEVELS.get(level))
                    .log(
                            "script: {}{}",
                            text.replaceAll("\\p{Cntrl}", " "),
                            ++loggedLines == LOG_LINES_MAX ? " (further lines of this script are left out)" : "");
        }
        return 0;
    }

    private static int sha1(LuaStackFrame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR wrong number of arguments");
        }
        boolean isText = frame.type(1) == LuaCApi.STRING || frame.type(1) == LuaCApi.NUMBER;
        return frame.push(LuaScript.sha1(
                isText ? RawMemory.segment(frame.bytes(1), frame.length()).asByteBuffer() : ByteBuffer.allocate(0)));
    }

    /** Implements {@code redis.error_reply} and {@code redis.status_reply}. */
    private static int pushStatusOrErrorTable(LuaStackFrame frame, boolean isError) {
        if (frame.top() != 1 || frame.type(1) != LuaCApi.STRING) {
            return frame.pushError("ERR wrong number or type of arguments");
        }
        if (isError) {
            String text = frame.text(1);
            String line = text.startsWith("-") ? text.substring(1) : text;
            // A single word gets the error code ERR. Trailing line breaks are removed.
            return frame.pushError(
                    (line.contains(" ") ? line : "ERR " + line).replaceFirst("(?<![\r\n])[\r\n]++$", ""));
        }
        frame.beginTable(LuaStringConstant.OK);
        LuaCApi.pushValue(frame.state, 1);
        frame.setField();
        return 1;
    }
}
