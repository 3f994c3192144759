/** The `sutra` command, with chunks, large values and pages so small that every instance has them. */
import { storageSizes } from '../../../../engine/core/state/storage-sizes.ts';
import { TINY_SIZES } from '../../../support/tiny-storage.ts';

Object.assign(storageSizes, TINY_SIZES);
await import('../../../../cli/sutra.ts');
