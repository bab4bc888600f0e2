package io.synap.engine.queue;

/**
 * The progress of one redrive, or of all redrives of a queue together.
 *
 * @param active whether dead letters remain to be examined
 * @param halted whether the redrive stopped because half of its messages were dead-lettered again
 * @param redriven the number of republished messages
 * @param deadLetteredAgain the number of republished messages that were dead-lettered again
 */
public record RedriveStatus(boolean active, boolean halted, long redriven, long deadLetteredAgain) {
    static final RedriveStatus NONE =
            new RedriveStatus(/* active= */ false, /* halted= */ false, /* redriven= */ 0, /* deadLetteredAgain= */ 0);

    /** Whether the redrive makes progress without intervention. */
    public boolean isRunning() {
        return active && !halted;
    }

    RedriveStatus combine(RedriveStatus other) {
        boolean running = isRunning() || other.isRunning();
        return new RedriveStatus(
                active || other.active,
                !running && (halted || other.halted),
                redriven + other.redriven,
                deadLetteredAgain + other.deadLetteredAgain);
    }
}
