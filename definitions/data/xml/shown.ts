/** A piece of an author's file inside a message. */
export { quoteText as shown } from '../../../base/quote-text.ts';
