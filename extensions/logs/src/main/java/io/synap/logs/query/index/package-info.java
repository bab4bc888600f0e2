/** The Lucene index of a node: finds records by time, fields and words. It is made from the rooms, which keep the records. */
@NullMarked
package io.synap.logs.query.index;

import org.jspecify.annotations.NullMarked;
