import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';

for (const end of farEnds.http()) describeTransport(end);
