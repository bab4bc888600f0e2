/** Reads and filters the stored records of projects. */
@NullMarked
package io.synap.logs.query.records;

import org.jspecify.annotations.NullMarked;
