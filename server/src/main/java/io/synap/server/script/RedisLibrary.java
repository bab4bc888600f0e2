package io.synap.server.script;

import io.synap.protocol.memory.Memory;
import io.synap.protocol.resp.DoubleText;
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

/** The functions of the table {@code redis}. Confined to the thread of its interpreter. */
final class RedisLibrary {
    private static final Logger LOG = LoggerFactory.getLogger(RedisLibrary.class);
    private static final List<Level> LEVELS = List.of(Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN);
    private static final int LOG_CHARACTERS_MAX = 1024;
    private static final int LOG_LINES_MAX = 1000;

    private final RespArguments command = new RespArguments();
    private @Nullable Host host;
    private boolean resp3;
    private int logged;

    /** The next byte of the reply that is being converted. */
    private long at;

    void addTo(Map<String, Frame.Builtin> all) {
        all.put("redis.call", frame -> call(frame, true));
        all.put("redis.pcall", frame -> call(frame, false));
        all.put("redis.acl_check_cmd", this::check);
        all.put("redis.setresp", this::setProtocol);
        all.put("redis.log", this::log);
        all.put("redis.sha1hex", RedisLibrary::sha1);
        all.put("redis.set_repl", RedisLibrary::setReplication);
        all.put("redis.error_reply", frame -> reply(frame, true));
        all.put("redis.status_reply", frame -> reply(frame, false));
    }

    void begin(@Nullable Host next) {
        host = next;
        resp3 = false;
        logged = 0;
    }

    boolean isResp3() {
        return resp3;
    }

    private Host host() {
        if (host == null) {
            throw LuaError.reply("ERR commands cannot be called while a library is loaded");
        }
        return host;
    }

    private int call(Frame frame, boolean raises) {
        String error = readCommand(frame);
        if (error == null) {
            at = host().call(command, resp3);
            if (Memory.getByte(at) != '-') {
                push(frame);
                return 1;
            }
            error = errorLine();
        }
        if (raises) {
            throw LuaError.reply(error);
        }
        return frame.pushError(error);
    }

    private int check(Frame frame) {
        String error = readCommand(frame);
        if (error != null) {
            throw LuaError.reply(error);
        }
        at = host().check(command);
        if (Memory.getByte(at) == '-') {
            throw LuaError.reply(errorLine());
        }
        return frame.push(Memory.getByte(at + 1) == '1');
    }

    /** Returns an error, or null. */
    private @Nullable String readCommand(Frame frame) {
        int count = frame.top();
        if (count == 0) {
            return "ERR Please specify at least one argument for this redis lib call";
        }
        Output out = frame.out.clear();
        command.begin();
        for (int i = 1; i <= count; i++) {
            int start = out.length();
            switch (frame.type(i)) {
                case Lua.STRING -> out.put(frame.bytes(i), frame.length());
                case Lua.NUMBER -> out.shortest(frame.number(i));
                default -> {
                    return "ERR Lua redis lib command arguments must be strings or integers";
                }
            }
            command.add(start, out.length() - start);
        }
        command.base(out.address());
        return null;
    }

    private String errorLine() {
        long start = at + 1;
        return Frame.text(start, skipLine());
    }

    /** Returns the length of the line without its type. */
    private int skipLine() {
        long start = ++at;
        while (Memory.getByte(at) != '\r') {
            at++;
        }
        at += 2;
        return (int) (at - 2 - start);
    }

    private void push(Frame frame) {
        frame.check();
        int type = Memory.getByte(at);
        long line = at + 1;
        int length = skipLine();
        switch (type) {
            case ':' -> frame.push((double) RespText.toLong(line, length));
            case '_' -> frame.pushNil();
            case '#' -> frame.push(Memory.getByte(line) == 't');
            case '+', '-', '(' -> {
                frame.beginTable(type == '+' ? Word.OK : type == '-' ? Word.ERR : Word.BIG_NUMBER);
                frame.push(line, length);
                frame.setField();
            }
            case ',' -> {
                frame.beginTable(Word.DOUBLE);
                frame.push(DoubleText.parse(line, length));
                frame.setField();
            }
            default -> pushCounted(frame, type, (int) RespText.toLong(line, length));
        }
    }

    private void pushCounted(Frame frame, int type, int count) {
        if (count < 0) {
            frame.push(false);
        } else if (type == '$') {
            frame.push(at, count);
            at += count + 2L;
        } else if (type == '=') {
            pushVerbatim(frame, count);
        } else if (type == '%' || type == '~') {
            frame.reserve(8, "reply");
            frame.beginTable(type == '%' ? Word.MAP : Word.SET);
            Lua.pushTable(frame.state, 0, 0);
            for (int i = 0; i < count; i++) {
                push(frame);
                if (type == '%') {
                    push(frame);
                } else {
                    frame.push(true);
                }
                frame.setCheckedField();
            }
            frame.setField();
        } else {
            frame.reserve(8, "reply");
            Lua.pushTable(frame.state, count, 0);
            for (int i = 1; i <= count; i++) {
                push(frame);
                Lua.setAt(frame.state, -2, i);
            }
        }
    }

    private void pushVerbatim(Frame frame, int length) {
        frame.beginTable(Word.VERBATIM);
        frame.beginTable(Word.STRING);
        frame.push(at + 4, length - 4);
        frame.setField();
        frame.push(Word.FORMAT);
        frame.push(at, 3);
        frame.setField();
        frame.setField();
        at += length + 2L;
    }

    private int setProtocol(Frame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR redis.setresp() requires one argument.");
        }
        int version = (int) Lua.toNumber(frame.state, 1);
        if (version != 2 && version != 3) {
            throw LuaError.reply("ERR RESP version must be 2 or 3.");
        }
        resp3 = version == 3;
        return 0;
    }

    /** Every write is logged and replicated, whatever the flags are. */
    private static int setReplication(Frame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR redis.set_repl() requires one argument.");
        }
        if (((int) Lua.toNumber(frame.state, 1) & ~3) != 0) {
            throw LuaError.reply("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        }
        return 0;
    }

    private int log(Frame frame) {
        if (frame.top() < 2) {
            throw LuaError.reply("ERR redis.log() requires two arguments or more.");
        }
        if (Lua.isNumber(frame.state, 1) == 0) {
            throw LuaError.reply("ERR First argument must be a number (log level).");
        }
        int level = (int) frame.number(1);
        if (level < 0 || level >= LEVELS.size()) {
            throw LuaError.reply("ERR Invalid debug level.");
        }
        if (LOG.isEnabledForLevel(LEVELS.get(level)) && logged < LOG_LINES_MAX) {
            StringJoiner line = new StringJoiner(" ");
            for (int i = 2; i <= frame.top() && line.length() < LOG_CHARACTERS_MAX; i++) {
                if (frame.type(i) == Lua.STRING || frame.type(i) == Lua.NUMBER) {
                    line.add(Frame.text(frame.bytes(i), LOG_CHARACTERS_MAX));
                }
            }
            String text = new String(line.toString().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
            LOG.atLevel(LEVELS.get(level))
                    .log(
                            "script: {}{}",
                            text.replaceAll("\\p{Cntrl}", " "),
                            ++logged == LOG_LINES_MAX ? " (further lines of this script are left out)" : "");
        }
        return 0;
    }

    private static int sha1(Frame frame) {
        if (frame.top() != 1) {
            throw LuaError.reply("ERR wrong number of arguments");
        }
        boolean isText = frame.type(1) == Lua.STRING || frame.type(1) == Lua.NUMBER;
        return frame.push(Script.sha1(
                isText ? Memory.segment(frame.bytes(1), frame.length()).asByteBuffer() : ByteBuffer.allocate(0)));
    }

    private static int reply(Frame frame, boolean isError) {
        if (frame.top() != 1 || frame.type(1) != Lua.STRING) {
            return frame.pushError("ERR wrong number or type of arguments");
        }
        if (isError) {
            String text = frame.text(1);
            String line = text.startsWith("-") ? text.substring(1) : text;
            return frame.pushError(
                    (line.contains(" ") ? line : "ERR " + line).replaceFirst("(?<![\r\n])[\r\n]++$", ""));
        }
        frame.beginTable(Word.OK);
        Lua.pushValue(frame.state, 1);
        frame.setField();
        return 1;
    }
}
