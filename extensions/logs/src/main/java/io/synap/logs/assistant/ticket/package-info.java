/** Tickets: problems that a person or an assistant has found in logs, with a copy of the evidence. */
@NullMarked
package io.synap.logs.assistant.ticket;

import org.jspecify.annotations.NullMarked;
