// The interface between a kind of problem in `src/assets/practice/kinds` and the pages that show it.

interface PracticeKind<Facts> {
  /** Its name in a problem's address. */
  id: string;
  title: string;
  /** What all its problems have in common, so that they are equally hard. It hints at answers: only a key shows it. */
  hardness: string;
  /** One try. A draw that is dull, or does not have the stated hardness, gives `null`. */
  draw(random: PracticeRandom): Facts | null;
  /** Paragraphs of plain text, with every rule that the questions need. */
  statement(facts: Facts): string[];
  /** HTML that can be read without its colours. */
  figure(facts: Facts): string;
  questions(facts: Facts): PracticeQuestion[];
}

interface PracticeProblem {
  kind: PracticeKind<unknown>;
  facts: unknown;
  questions: PracticeQuestion[];
}

/** All its texts are plain text. */
interface PracticeQuestion {
  prompt: string;
  /** Every right answer. */
  key: string[];
  reasons: string[];
  check(answer: string): PracticeVerdict;
}

interface PracticeVerdict {
  is: 'right' | 'wrong' | 'unreadable';
  why: string;
}

/** A table's cell. A colour is a class of `drawings.css`. */
type PracticeCell = string | { text: string; colour: string };
