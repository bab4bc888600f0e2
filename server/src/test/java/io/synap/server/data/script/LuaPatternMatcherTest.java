package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls the functions without a script, because the interpreter frees a state that has exceeded its memory limit. */
final class LuaPatternMatcherTest {
    private static final int SUBJECT_BYTES = 1 << 20;
    private static final long BYTES_MAX = 4L * SUBJECT_BYTES;
    private static final int LONG_MILLIS = 60_000;

    /** Each capture is almost the whole subject. Their lengths differ, because Lua stores equal strings once. */
    private static final String NESTED_CAPTURES = "(".repeat(32) + ".*" + ").".repeat(32);

    @ParameterizedTest
    @ValueSource(strings = {"string.match", "string.find", "own.gmatch", "own.gsub"})
    void patternMatchWithHugeCapturesAbortsAsSoonAsScriptMemoryLimitIsExceeded(String function) {
        LuaInterpreter interpreter = new LuaInterpreter();
        ScriptExecutionControl control = interpreter.control();
        LuaStackFrame frame = new LuaStackFrame(control);
        Map<String, LuaStackFrame.Builtin> all = new HashMap<>();
        new LuaPatternMatcher(frame).addTo(all);
        frame.state = LuaCApi.newState();
        int slot = ScriptWatchdog.allocateSlot();
        control.attach(frame.state, slot);
        control.begin(frame.state, false, new ScriptLimits(LONG_MILLIS, LONG_MILLIS, BYTES_MAX));
        ScriptWatchdog.begin(slot, interpreter);
        try {
            frame.push("x".repeat(SUBJECT_BYTES));
            frame.push(NESTED_CAPTURES);

            Throwable thrown = catchThrowable(
                    () -> Objects.requireNonNull(all.get(function)).call(frame));

            assertThat(control.stopReason()).isEqualTo(ScriptStopReason.MEMORY);
            assertThat(control.usedBytes()).isLessThanOrEqualTo(BYTES_MAX + SUBJECT_BYTES);
            assertThat(thrown).isInstanceOf(LuaError.class);
        } finally {
            var _ = control.end(frame);
            ScriptWatchdog.end(slot);
            LuaCApi.close(frame.state);
            ScriptWatchdog.freeSlot(slot);
        }
    }
}
