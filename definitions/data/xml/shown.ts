/** Quotes a piece of an author's file for an error message. */
export { quoteText as shown } from '../../../base/quote-text.ts';
