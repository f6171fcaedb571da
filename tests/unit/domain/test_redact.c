/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests blanking secrets in a definition. */
#include "domain/redact.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

static void test_blank(void)
{
	static const char xml[] =
		"<domain type='kvm'><name>a</name>"
		"<os><type>hvm</type><cmdline>ks.password=s3cret4</cmdline></os>"
		"<sysinfo type='fwcfg'><entry name='opt/com.coreos/config'>s3cret5</entry>"
		"</sysinfo><sysinfo type='smbios'><system><entry name='serial'>17</entry></system>"
		"<chassis><entry name='serial'>ds=nocloud;s=http://a:s3cret8@h/</entry></chassis>"
		"<oemStrings><entry>io.systemd.credential:a=s3cret6</entry></oemStrings></sysinfo>"
		"<q:commandline xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'>"
		"<q:arg value='name=opt/a,string=s3cret7'/></q:commandline><devices>"
		"<graphics type='vnc' port='-1' passwd='s3cret1' "
		"passwdValidTo='2030-01-01T00:00:00'/>"
		"<disk type='network'><source protocol='https' name='x' query='sig=s3cret9'>"
		"<host name='h'/>"
		"<cookies><cookie name='t'>s3cret2</cookie></cookies></source>"
		"<backingStore><source name='y'/><backingStore><source name='z' query='s3cret10'>"
		"<cookies><cookie name='t'>s3cret11</cookie></cookies></source></backingStore>"
		"</backingStore>"
		"<target dev='vda'/></disk>"
		"<graphics type='spice' passwd='s3cret3'/></devices></domain>";
	_cleanup_(buf_free) struct buf out = { 0 };

	CU_ASSERT_EQUAL(domain_blank(xml, strlen(xml), &out), 0);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "s3cret"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "<graphics type=\"vnc\" port=\"-1\" "));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "<target dev=\"vda\"/>"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), ">17</entry>"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "<source name=\"z\"/>"));
	buf_reset(&out);
	CU_ASSERT_EQUAL(domain_blank("<domain", 7, &out), -EBADMSG);
	CU_ASSERT_EQUAL(out.len, 0);
}

UNIT_MAIN("domain/redact", { "blank", test_blank })
