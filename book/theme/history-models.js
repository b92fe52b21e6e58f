// Which consistency models allow a history. Each checker searches for an order, which is quick for the few operations
// of a figure.
/* exported HistoryModels */
'use strict';
/** @typedef {{write: boolean, key: string, value: number}} HistoryAccess */
/**
 * @typedef {object} HistoryOp One read or write, or one committed transaction. Times are columns of the text.
 * @property {string} client
 * @property {number} from
 * @property {number} to The column of the closing bracket.
 * @property {(HistoryAccess & {middle: number})[]} accesses `middle` is the place of the label, counted from `from`.
 * @property {string} [label] The text of a bar that isn't made of reads and writes. Such a bar has no accesses.
 */
const HistoryModels = (() => {
  /** @typedef {(a: HistoryOp, b: HistoryOp) => boolean} Before */

  /**
   * Reads lines such as `Ann  [ write x 1 ]  [ read x 0, read y 0 ]`.
   * @param {string} text
   * @param {boolean} hasLabels Whether the bars hold any text, which the checkers can't judge.
   * @returns {HistoryOp[]}
   */
  function parse(text, hasLabels = false) {
    const ops = text
      .trimEnd()
      .split('\n')
      .flatMap((line) => {
        const client = line.match(/^(\w+)(?: *\[[^[\]]+\])+ *$/)?.[1];
        if (!client) throw new Error(`"${line}" must be a name, followed by operations in brackets`);
        return [...line.matchAll(/\[[^\]]+\]/g)].map((bar) => ({
          client,
          from: bar.index,
          to: bar.index + bar[0].length - 1,
          accesses: hasLabels ? [] : accessesOf(bar[0]),
          ...(hasLabels && { label: bar[0].replace(/^[-[ ]+|[-\] ]+$/g, '') }),
        }));
      });
    const writes = ops.flatMap((op) => op.accesses).filter((one) => one.write);
    if (writes.some((a) => a.value === 0 || writes.some((b) => a !== b && same(a, b))))
      throw new Error('Each write to a key needs a different value, which can’t be 0');
    if (ops.some((a) => ops.some((b) => a !== b && collide(a, b))))
      throw new Error('A client’s operations must not overlap');
    return ops;
  }

  /** @param {string} bar */
  function accessesOf(bar) {
    return [...bar.matchAll(/[^[\],]+/g)].map((part) => {
      const found = part[0].match(/^([- ]*)((read|write) (\w+) (\d+))[- ]*$/);
      if (!found) throw new Error(`"${part[0].trim()}" must look like "read x 0" or "write x 1"`);
      const [, padding, label, verb, key, value] = found;
      return {
        write: verb === 'write',
        key,
        value: Number(value),
        middle: part.index + padding.length + label.length / 2,
      };
    });
  }

  /** @type {(a: HistoryAccess, b: HistoryAccess) => boolean} */
  const same = (a, b) => a.key === b.key && a.value === b.value;
  const isWrite = (/** @type {HistoryOp} */ op) => op.accesses[0].write;
  /** @type {Before} */
  const realTime = (a, b) => a.to < b.from;
  /** @type {Before} */
  const session = (a, b) => a.client === b.client && realTime(a, b);
  /** @type {Before} */
  const collide = (a, b) => a.client === b.client && !realTime(a, b) && !realTime(b, a);
  /** @type {Before} */
  const isReadBy = (a, b) =>
    a !== b && a.accesses.some((w) => w.write && b.accesses.some((r) => !r.write && same(w, r)));
  /** The reads of keys that the transaction has not yet written itself. @param {HistoryOp} op */
  const outsideReads = ({ accesses }) =>
    accesses.filter((read, i) => !read.write && !accesses.slice(0, i).some((w) => w.write && w.key === read.key));

  /**
   * The values after these accesses, or null if a read is wrong.
   * @param {Map<string, number>} before @param {HistoryAccess[]} accesses
   */
  function apply(before, accesses) {
    const values = new Map(before);
    for (const { write, key, value } of accesses) {
      if (write) values.set(key, value);
      else if ((values.get(key) ?? 0) !== value) return null;
    }
    return values;
  }

  /**
   * An order that respects `before`, and in which each read returns the latest write.
   * @template {{accesses: HistoryAccess[]}} T
   * @param {T[]} steps
   * @param {(a: T, b: T) => boolean} before
   * @param {Map<string, number>} values
   * @returns {T[] | null}
   */
  function order(steps, before, values = new Map()) {
    for (const first of steps.filter((b) => !steps.some((a) => before(a, b)))) {
      const after = apply(values, first.accesses),
        rest =
          after &&
          order(
            steps.filter((step) => step !== first),
            before,
            after,
          );
      if (rest) return [first, ...rest];
    }
    return steps.length ? null : [];
  }

  /**
   * The transitive closure of `before`. An operation on a cycle is before itself.
   * @param {HistoryOp[]} ops @param {Before} before @returns {Before}
   */
  function closure(ops, before) {
    const later = ops.map((a) => {
      const reached = new Set(ops.filter((b) => before(a, b)));
      for (const via of reached) ops.filter((b) => before(via, b)).forEach((b) => reached.add(b));
      return reached;
    });
    return (a, b) => later[ops.indexOf(a)].has(b);
  }

  /** @param {HistoryOp[]} ops */
  const happensBefore = (ops) => closure(ops, (a, b) => session(a, b) || isReadBy(a, b));

  /** A read that happened before the write whose value it returns, if there is one. @param {HistoryOp[]} ops */
  function readFromFuture(ops) {
    const before = happensBefore(ops);
    return ops.find((read) => ops.some((write) => isReadBy(write, read) && before(read, write)));
  }

  /**
   * Whether each client can put its reads and all writes into an order of its own that respects `before`.
   * With happens-before, this is the causal memory of Ahamad and others.
   * @param {HistoryOp[]} ops @param {Before} before
   */
  function eachClient(ops, before) {
    return [...new Set(ops.map((op) => op.client))].every((client) =>
      order(
        ops.filter((op) => isWrite(op) || op.client === client),
        before,
      ),
    );
  }

  /**
   * Of each client's own order, a session guarantee keeps the writes to one key, and the pairs that `keeps` selects.
   * @param {HistoryOp[]} ops @param {Before} keeps
   */
  function sessionGuarantee(ops, keeps) {
    /** @type {Before} */
    const writeOneKey = (a, b) => isWrite(a) && isWrite(b) && a.accesses[0].key === b.accesses[0].key;
    return eachClient(ops, (a, b) => session(a, b) && (writeOneKey(a, b) || keeps(a, b)));
  }

  /**
   * A transaction reads when it begins, and writes when it commits. In between, it locks the keys that it writes.
   * @param {HistoryOp[]} ops
   */
  function snapshot(ops) {
    const steps = ops.flatMap((op) => {
      /** @type {(write: boolean, value: number) => HistoryAccess[]} */
      const locks = (write, value) =>
        op.accesses.filter((one) => one.write).map(({ key }) => ({ write, key: `lock of ${key}`, value }));
      const reads = outsideReads(op),
        rest = op.accesses.filter((one) => !reads.includes(one));
      return [
        { op, begins: true, accesses: [...reads, ...locks(false, 0), ...locks(true, 1)] },
        { op, begins: false, accesses: [...rest, ...locks(true, 0)] },
      ];
    });
    return !!order(steps, (a, b) => a.op === b.op && a.begins && !b.begins);
  }

  /**
   * A transaction reads its own writes, and otherwise any value that an earlier transaction has committed.
   * @param {HistoryOp[]} ops
   */
  function readCommitted(ops) {
    const committed = ops.map((op) =>
      apply(
        new Map(),
        op.accesses.filter((one) => !outsideReads(op).includes(one)),
      ),
    );
    /** @type {(read: HistoryAccess, reader: number) => boolean} */
    const exists = ({ key, value }, reader) =>
      value === 0 || committed.some((values, i) => i !== reader && values?.get(key) === value);
    const feeds = closure(ops, isReadBy);
    return ops.every((op, i) => !feeds(op, op) && committed[i] && outsideReads(op).every((read) => exists(read, i)));
  }

  /** @typedef {Record<string, (ops: HistoryOp[]) => boolean>} Checkers */
  /** @type {Checkers} */
  const SINGLE = {
    linearizable: (ops) => !!order(ops, realTime),
    sequential: (ops) => !!order(ops, session),
    causal: (ops) => eachClient(ops, happensBefore(ops)),
    'read your writes': (ops) => sessionGuarantee(ops, (a, b) => isWrite(a) && !isWrite(b)),
    'monotonic reads': (ops) => sessionGuarantee(ops, (a, b) => !isWrite(a) && !isWrite(b)),
  };
  /** @type {Checkers} */
  const TRANSACTIONS = {
    'strictly serializable': SINGLE.linearizable,
    serializable: (ops) => !!order(ops, () => false),
    snapshot,
    'read committed': readCommitted,
  };

  /**
   * Whether all claims of a list such as `causal, not sequential` are true.
   * @param {HistoryOp[]} ops @param {string} claims
   */
  function holds(ops, claims) {
    const checkers = { ...(ops.every((op) => op.accesses.length === 1) ? SINGLE : {}), ...TRANSACTIONS };
    return claims.split(', ').every((claim) => {
      const model = claim.replace(/^not /, '');
      if (!Object.hasOwn(checkers, model))
        throw new Error(`"${model}" isn’t a model for this history. Use one of: ${Object.keys(checkers).join(', ')}`);
      return checkers[model](ops) === (model === claim);
    });
  }

  /**
   * Reads that the model forbids together, but allows without any one of them.
   * @param {HistoryOp[]} ops @param {string} model
   */
  function culprits(ops, model) {
    let kept = ops;
    for (const read of ops.filter((op) => !isWrite(op))) {
      const without = kept.filter((op) => op !== read);
      if (!SINGLE[model](without)) kept = without;
    }
    return kept.filter((op) => !isWrite(op));
  }

  /** One order that explains all reads, and respects real time if it can. @param {HistoryOp[]} ops */
  const witness = (ops) => order(ops, realTime) ?? order(ops, session);

  return { parse, holds, culprits, readFromFuture, witness, collide, models: Object.keys(SINGLE) };
})();
